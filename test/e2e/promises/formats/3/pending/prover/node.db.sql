PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE lignum_format (format INTEGER NOT NULL);
INSERT INTO lignum_format VALUES(3);
CREATE TABLE IF NOT EXISTS "migrations" (
  migration_id integer PRIMARY KEY NOT NULL,
  created_at datetime NOT NULL DEFAULT current_timestamp,
  name VARCHAR(255) NOT NULL
);
INSERT INTO migrations VALUES(1,'2027-01-02 16:51:07','proofs_attempts_submissions');
INSERT INTO migrations VALUES(2,'2027-01-02 16:51:07','replacements');
INSERT INTO migrations VALUES(3,'2027-01-02 16:51:07','outgoing');
INSERT INTO migrations VALUES(4,'2027-01-02 16:51:07','jobs');
INSERT INTO migrations VALUES(5,'2027-01-02 16:51:07','earnings');
INSERT INTO migrations VALUES(6,'2027-01-02 16:51:07','notes');
INSERT INTO migrations VALUES(7,'2027-01-02 16:51:07','pruning');
INSERT INTO migrations VALUES(8,'2027-01-02 16:51:07','spendings');
INSERT INTO migrations VALUES(9,'2027-01-02 16:51:07','systems');
INSERT INTO migrations VALUES(10,'2027-01-02 16:51:07','proof_files');
CREATE TABLE proofs (
      id TEXT PRIMARY KEY, end_number INTEGER NOT NULL, start_number INTEGER NOT NULL, end_hash TEXT NOT NULL, prover TEXT, body TEXT NOT NULL
    , kept_at INTEGER, system TEXT NOT NULL DEFAULT 'groth16') STRICT;
INSERT INTO proofs VALUES('0x5b5ba30cbaab47c82b4fe1c360df26b61263b184ed72345c9374ea278b3eb234',1,0,'0x13a2a2025418723e2ad5ad3b98f41d0cff2328569d7eca3ee5f027df17bd9f37','0x70997970C51812dc3A010C7d01b50e0d17dc79C8','{"statement":{"from":{"number":0,"hash":"0x0f7cf8940712923add88d1df70f9747518980e3554ea5faa7e21212b34300254"},"leaves":[{"blockHash":"0x13a2a2025418723e2ad5ad3b98f41d0cff2328569d7eca3ee5f027df17bd9f37","prover":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","proverFees":"4000000000000","proverGas":"200"}]},"system":"comet-stand-in","bytes":"0x000f7cf8940712923add88d1df70f9747518980e3554ea5faa7e21212b3430025413a2a2025418723e2ad5ad3b98f41d0cff2328569d7eca3ee5f027df17bd9f3700a1adbee4868e251c528fb570acfeafb4bc9f45165caaab3ae388cf54396aa9"}',1798908674933,'comet-stand-in');
INSERT INTO proofs VALUES('0x0b35f1bd4ef324b1a3ce0b9371d5ed181997953cdc421a290ec888bae2476a1d',2,1,'0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25','0x70997970C51812dc3A010C7d01b50e0d17dc79C8','{"statement":{"from":{"number":1,"hash":"0x13a2a2025418723e2ad5ad3b98f41d0cff2328569d7eca3ee5f027df17bd9f37"},"leaves":[{"blockHash":"0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25","prover":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","proverFees":"4000000000000","proverGas":"200"}]},"system":"comet-stand-in","bytes":"0x0013a2a2025418723e2ad5ad3b98f41d0cff2328569d7eca3ee5f027df17bd9f3716f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba2500c36828f65d7472c0b4ae92b77df87df4ae184a8663edaa2b4a32f803e0874e"}',1798908675534,'comet-stand-in');
INSERT INTO proofs VALUES('0x69bda5e9debb8c8ecb99dd516d44b27246d1396ec09be7295b5c89e4d3e7bee4',2,0,'0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25',NULL,'{"statement":{"from":{"number":0,"hash":"0x0f7cf8940712923add88d1df70f9747518980e3554ea5faa7e21212b34300254"},"leaves":[{"blockHash":"0x13a2a2025418723e2ad5ad3b98f41d0cff2328569d7eca3ee5f027df17bd9f37","prover":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","proverFees":"4000000000000","proverGas":"200"},{"blockHash":"0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25","prover":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","proverFees":"4000000000000","proverGas":"200"}]},"system":"comet-stand-in","bytes":"0x000170997970c51812dc3a010c7d01b50e0d17dc79c80f7cf8940712923add88d1df70f9747518980e3554ea5faa7e21212b3430025416f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba2500b93135ebeb2324c7561595f86fed0d9a9109f352bb79f35cc754373cd11568"}',1798908676411,'comet-stand-in');
CREATE TABLE ancestry_proofs (
      end_hash TEXT NOT NULL, checkpoint_hash TEXT NOT NULL, body TEXT NOT NULL, kept_at INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (end_hash, checkpoint_hash)
    ) STRICT;
CREATE TABLE IF NOT EXISTS "outgoing" (
      hash TEXT PRIMARY KEY, nonce INTEGER NOT NULL, state TEXT NOT NULL, body TEXT NOT NULL
    , kind TEXT NOT NULL DEFAULT 'update', key TEXT NOT NULL DEFAULT '', first_block INTEGER, first_proof_at INTEGER, last_proof_at INTEGER, signed_at INTEGER, ended_at INTEGER) STRICT;
INSERT INTO outgoing VALUES('0xc2be013c57fece8480fa93e442406aa352e2dd5e57879addbd61e54a3c284a69',1,'confirmed','{"subject":"the booking of a run","block":null,"worth":null,"expiresAt":null}','book','0xDc64a140Aa3E981100a9becA4E685f962f0cF6C9/0/16',NULL,NULL,NULL,1798908673493,1798908676285);
CREATE TABLE expected_credits (
      hash TEXT NOT NULL REFERENCES "outgoing" (hash), position INTEGER NOT NULL, body TEXT NOT NULL, PRIMARY KEY (hash, position)
    ) STRICT;
CREATE TABLE IF NOT EXISTS "variants" (
      outgoing TEXT NOT NULL REFERENCES "outgoing" (hash), position INTEGER NOT NULL, hash TEXT NOT NULL UNIQUE, body TEXT NOT NULL,
      PRIMARY KEY (outgoing, position)
    ) STRICT;
INSERT INTO variants VALUES('0xc2be013c57fece8480fa93e442406aa352e2dd5e57879addbd61e54a3c284a69',0,'0xc2be013c57fece8480fa93e442406aa352e2dd5e57879addbd61e54a3c284a69','{"raw":"0x02f891827a6901843b9aca00843ba217e08302428894a513e6e4b8f2a923d98304ec87f64353c4d5c85380a47ca8146000000000000000000000000070997970c51812dc3a010c7d01b50e0d17dc79c8c080a07f603e7595a1391489a6c91c50df85d7e2a496b034eb1b76a27f634f4d2f65c3a00b0d4dc1f97ff758e8a1a223fe5d71c7efdd01f424f7f6f77c1840ca7f41489f","hash":"0xc2be013c57fece8480fa93e442406aa352e2dd5e57879addbd61e54a3c284a69","cancels":false}');
CREATE TABLE notes (name TEXT PRIMARY KEY, body TEXT NOT NULL);
INSERT INTO notes VALUES('rollup','a9d2525ac1d7a6c3f84d10ebc667688a7977223b9b284e3816c5f8b5d80f8007 31337 0xDc64a140Aa3E981100a9becA4E685f962f0cF6C9');
INSERT INTO notes VALUES('profit','6e046c177723a3e5e64ed7fbb5c19db06d729ef88926a2c148ffdfc8c63e3908 {"profit":{"since":1798908671308,"credited":"93511985025992","gas":{"updates":"240454856696376","redundant":"0","claims":"0","cancelled":"0","reverted":"0","other":"123445847356920"},"uncounted":0,"hasGap":false,"hours":[{"start":1798905600000,"credited":"93511985025992","gas":"363900704053296"}],"days":[{"start":1798848000000,"credited":"93511985025992","gas":"363900704053296"}]},"totals":{"owner":"0xDc64a140Aa3E981100a9becA4E685f962f0cF6C9 0x70997970C51812dc3A010C7d01b50e0d17dc79C8 0x70997970C51812dc3A010C7d01b50e0d17dc79C8","snapshotAt":null,"credited":"93511985025992","claimed":"0"},"payments":[{"nonce":1,"purpose":"other","paid":"123445847356920"},{"nonce":2,"purpose":"updates","paid":"240454856696376"}]}');
INSERT INTO notes VALUES('verifying keys of comet-stand-in','4eaddc8cfcdd27223821e3e31ab54b2416dd3b0c1a86afd7e8d6538ca1bd0a77 0x0000000000000000000000000000000000000000000000000000000000000001');
INSERT INTO notes VALUES('rollup 7 31337 0xDc64a140Aa3E981100a9becA4E685f962f0cF6C9 23 0x70997970C51812dc3A010C7d01b50e0d17dc79C8','81b113c1a152a948d6f8b71e522d820494acb90bd8638ea5029d9cbbc7ad9605 {"upTo":79,"anchor":{"number":71,"hash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e"},"state":{"tip":{"number":2,"hash":"0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25"},"behind":{"parent":"0x1759e3d10d1a76a1927a55a3c8e4d6ab83b9c1f546b5bf304502d1f0c69b2f3d","number":2,"blockHash":"0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25","stateRoot":"0x00000000000000000000000000000000000000000000000000000000000002d8","totalProverFees":"8000000000000","totalProverGas":"400"},"beyond":[],"validators":[{"epoch":"0","publicKeys":["0x0000000000000000000000000000000018e6a329fbdfb783cf24bc27957d1c565407a0f5b7ba4425f2e4325663bb298d4fe25f46ec67548e89964e59c495f367000000000000000000000000000000000361367ca3ad7cada1618b8d50b19a45a50fbacdfaec157748796a53cafc8a91fde93ce07aca1c033dae792c7ddc5d12000000000000000000000000000000000ba0a00418a300d2a0172036ee6a54be92958cb2830818efc3b3e8e109d0ea763773ce3a6ade579d9e0ca88aadaa1afe00000000000000000000000000000000168bfc2912a12e5a9bdd88a7dc0455d073acbfcb9684f15e966e7d76aae710f0438ea3869d4e6bd2eb95cc157fd8f01d"]}],"updatedAt":"1798908679","revertDueAt":null,"successor":null,"predecessors":0,"switchedOff":[],"generation":0,"counts":{"checkpoints":1,"dead":0,"updates":1,"reverts":0},"updates":[{"event":{"_tag":"StateUpdated","at":{"block":71,"blockHash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e","timestamp":"1798908679","transaction":"0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2"},"from":{"number":0,"hash":"0x0f7cf8940712923add88d1df70f9747518980e3554ea5faa7e21212b34300254"},"to":{"number":2,"hash":"0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25"},"system":1,"submitter":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","continuedBy":"0x4bb3b2d437a8221adf39199a53cc2b1748d09c4008f497ec80d4d85fd507aee9","baseFee":"107544"},"continuedBy":{"parent":"0x1759e3d10d1a76a1927a55a3c8e4d6ab83b9c1f546b5bf304502d1f0c69b2f3d","number":2,"blockHash":"0x16f6f681418fe462485f419784e8f529f6a046d04bac4aa8a293d67c7f05ba25","stateRoot":"0x00000000000000000000000000000000000000000000000000000000000002d8","totalProverFees":"8000000000000","totalProverGas":"400"},"provers":["0x70997970C51812dc3A010C7d01b50e0d17dc79C8"],"ownLeaves":2}],"reverts":[],"provers":["0x70997970C51812dc3A010C7d01b50e0d17dc79C8"],"assignees":1,"bookings":[{"leader":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","deputy":null,"lastBlock":32}],"misses":[],"raise":null,"books":{"funded":"191074538925905720","credited":"93511985025992","claimed":"0","debts":"0","redundancyReserve":"11000000000000","protocolReserve":"10005500000000000","settlementFund":"180964526940879728"},"short":[],"own":{"funded":"0","payment":null,"credited":"93511985025992","refunded":"11985025992","claimed":"0","turns":[],"deeds":[{"at":{"block":71,"blockHash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e","timestamp":"1798908679","transaction":"0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2"},"update":{"first":1,"holder":null,"bounty":"0","checkpoints":[{"number":2,"registeredAt":"1798908652"}],"baseFee":"107544","unallocated":"8000000000000","protocolReserve":"10000000000000000","settlementFund":"181066538925905720","system":1,"updatedAt":"1798908636","assignment":{"order":[],"among":0}},"credits":[{"_tag":"Credited","at":{"block":71,"blockHash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e","timestamp":"1798908679","transaction":"0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2"},"block":2,"account":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","kind":"refund","amount":"11985025992"},{"_tag":"Credited","at":{"block":71,"blockHash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e","timestamp":"1798908679","transaction":"0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2"},"block":1,"account":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","kind":"leaf","amount":"33000000000000"},{"_tag":"Credited","at":{"block":71,"blockHash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e","timestamp":"1798908679","transaction":"0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2"},"block":2,"account":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","kind":"leaf","amount":"33000000000000"},{"_tag":"Credited","at":{"block":71,"blockHash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e","timestamp":"1798908679","transaction":"0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2"},"block":2,"account":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","kind":"merge","amount":"16500000000000"},{"_tag":"Credited","at":{"block":71,"blockHash":"0x0067a43d883c976777359ec69188dc70961c70183ff5cf74a7fb26e064776e6e","timestamp":"1798908679","transaction":"0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2"},"block":2,"account":"0x70997970C51812dc3A010C7d01b50e0d17dc79C8","kind":"submission","amount":"11000000000000"}]}]},"turn":null},"isConfirmed":true,"hasBookings":true}');
CREATE TABLE earnings (
      nonce INTEGER PRIMARY KEY, hash TEXT NOT NULL, kind TEXT NOT NULL, first_block INTEGER, last_block INTEGER, earned TEXT,
      first_proof_at INTEGER, last_proof_at INTEGER, signed_at INTEGER, included_at INTEGER, confirmed_at INTEGER
    ) STRICT;
INSERT INTO earnings VALUES(2,'0x98d5034fc7654c7a3fec054b0469b31d121093f5d3fab7e5eb0a7ae9b23310a2','update',1,2,'93511985025992',1798908674933,1798908675534,1798908678325,1798908679000,1798908680384);
CREATE TABLE pruned_proofs (prover TEXT PRIMARY KEY, blocks INTEGER NOT NULL) STRICT;
CREATE TABLE spendings (
      nonce INTEGER PRIMARY KEY, kind TEXT NOT NULL, outcome TEXT NOT NULL, cost TEXT NOT NULL, at INTEGER NOT NULL
    ) STRICT;
INSERT INTO spendings VALUES(1,'book','done','123445847356920',1798908676285);
INSERT INTO spendings VALUES(2,'update','done','240454856696376',1798908680384);
CREATE TABLE proof_files (id TEXT PRIMARY KEY, end_number INTEGER NOT NULL, bytes BLOB NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS "jobs_migrations" (
  migration_id integer PRIMARY KEY NOT NULL,
  created_at datetime NOT NULL DEFAULT current_timestamp,
  name VARCHAR(255) NOT NULL
);
INSERT INTO jobs_migrations VALUES(1,'2027-01-02 16:51:07','jobs');
INSERT INTO jobs_migrations VALUES(2,'2027-01-02 16:51:07','independent_jobs');
CREATE TABLE blobs (hash TEXT PRIMARY KEY, uses INTEGER NOT NULL, bytes BLOB NOT NULL) STRICT;
CREATE TABLE jobs (
      seq INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT NOT NULL UNIQUE, kind TEXT NOT NULL, subject TEXT NOT NULL, size TEXT NOT NULL, proof_system TEXT NOT NULL,
      cores INTEGER NOT NULL, memory INTEGER NOT NULL, priority INTEGER NOT NULL, input TEXT NOT NULL,
      state TEXT NOT NULL, reason TEXT NOT NULL, submitted_at REAL NOT NULL,
      attempts INTEGER NOT NULL DEFAULT 0, forgiven INTEGER NOT NULL DEFAULT 0, troubles INTEGER NOT NULL DEFAULT 0,
      success_at REAL, session TEXT, ended_by TEXT
    ) STRICT;
CREATE TABLE job_outputs (seq INTEGER PRIMARY KEY, bytes BLOB NOT NULL) STRICT;
CREATE TABLE job_attempts (
      job TEXT NOT NULL, number INTEGER NOT NULL, session TEXT NOT NULL, host TEXT NOT NULL, started_at REAL NOT NULL, ended_at REAL,
      outcome TEXT NOT NULL, reason TEXT NOT NULL, PRIMARY KEY (job, number)
    ) STRICT;
CREATE TABLE job_hosts (
      name TEXT PRIMARY KEY, session TEXT NOT NULL UNIQUE, can TEXT NOT NULL, draining INTEGER NOT NULL, seen_at REAL NOT NULL,
      expiry REAL NOT NULL, running TEXT NOT NULL
    ) STRICT;
DELETE FROM sqlite_sequence;
INSERT INTO sqlite_sequence VALUES('jobs',4);
CREATE INDEX proofs_by_end ON proofs (end_number, start_number);
CREATE UNIQUE INDEX one_submission_in_flight ON "outgoing" (state) WHERE state = 'pending';
CREATE UNIQUE INDEX outgoing_once ON outgoing (kind, key) WHERE state <> 'abandoned';
CREATE INDEX outgoing_by_nonce ON outgoing (nonce);
CREATE INDEX outgoing_by_end ON outgoing (ended_at);
CREATE INDEX ancestry_proofs_by_age ON ancestry_proofs (kept_at);
CREATE INDEX spendings_by_time ON spendings (at);
CREATE UNIQUE INDEX proofs_by_block ON proofs (end_hash, prover, system) WHERE prover IS NOT NULL;
CREATE INDEX proof_files_by_end ON proof_files (end_number);
CREATE INDEX jobs_ready ON jobs (priority DESC, seq) WHERE state = 'ready';
CREATE INDEX jobs_running ON jobs (session) WHERE state = 'running';
CREATE INDEX job_attempts_done ON job_attempts (started_at) WHERE outcome = 'done';
CREATE INDEX jobs_troubled ON jobs (seq) WHERE troubles > 0 AND state IN ('ready', 'running');
COMMIT;
