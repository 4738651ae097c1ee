# Alert rules for lignum. Capitals stand for what the program's page names.
groups:
  - name: lignum
    rules:
      - alert: LignumFileNotFollowed
        expr: "lignum_condition{code=\"FileNotFollowed\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "`join.json` or `rollup.json` cannot be read, or has a change that a running program does not follow. The program keeps the values that it had."
          description: "If the change is meant, complete the file and restart the program. If not, restore the file."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumLinkSilent
        expr: "lignum_condition{code=\"LinkSilent\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A program that follows the rollup's link has had no recent addresses from it for ten minutes. It keeps its addresses, but would miss a change."
          description: "Check this machine's clock. Then ask the rollup's team whether a validator runs with the team's own join.json. If the link has moved, restart this program with the new link. Runbook: docs/reference/link.md#the-links-server-moves"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNotRegistered
        expr: "lignum_condition{code=\"NotRegistered\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The prover is not registered on L1, so it cannot lead runs, which bring nearly all pay by default, and gets no turns. Other provers do not leave it the blocks that it announces, so its proofs often earn nothing."
          description: "Run `lignum register --config FILE`. This locks a bond."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSenderNotNamed
        expr: "lignum_condition{code=\"SenderNotNamed\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The rollup has led runs, and the prover has not named the node's key as its sender. So the node can neither book nor lead a run."
          description: "From the registered account, call `nameSender` on the contract `StateUpdate`, with the key's address."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumEarningsElsewhere
        expr: "lignum_condition{code=\"EarningsElsewhere\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "L1 does not pay out the prover's rewards to the address in `l1.earnings`, by default the prover's account."
          description: "Run `lignum register --config FILE`, which names the address on L1."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPeersUnreachable
        expr: "lignum_condition{code=\"PeersUnreachable\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "None of the peers in `gossip.bootstrap` can be reached. The node keeps dialling them, and shares with the other peers that it knows."
          description: "Check this machine's network, and name provers that are running in `gossip.bootstrap`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNodeIsolated
        expr: "lignum_condition{code=\"NodeIsolated\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Other provers settle blocks, and the node has no peer. So it repeats their work, and L1 pays for each block once."
          description: "Unless all other provers have stopped, name one in `gossip.bootstrap`. The rollup's team knows its address."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPeerKeyShared
        expr: "lignum_condition{code=\"PeerKeyShared\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Another running node has this node's `peer.key`, as after cloning a disk. Peers take the two for one node, so each misses proofs and repeats the other's work."
          description: "If both nodes have the same L1 key, stop one of them. Otherwise stop the copy, delete `peer.key` and `api.token` in its data folder, and start it again. Runbook: docs/prover/maintenance.md#clone-a-machine"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumDiskLow
        expr: "lignum_condition{code=\"DiskLow\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The disk of the data folder has less than 1 GB left."
          description: "Free at least 1 GB on the disk of FOLDER. Runbook: docs/prover/troubleshooting.md#the-disk-is-full"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSettlingStalled
        expr: "lignum_condition{code=\"SettlingStalled\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Checkpoints wait, nothing brings the next update closer, and no other alarm explains it."
          description: "Do what the alarm says. It names what the node waits for."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSettlingLate
        expr: "lignum_condition{code=\"SettlingLate\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A checkpoint has waited for longer than `targetLag`, 30 minutes by default, and for ten minutes beyond `settling.patience` and the stated time of its proofs. Small updates do not end this alarm."
          description: "Do what the alarm says. It names what the node waits for."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumJobQuarantined
        expr: "lignum_condition{code=\"JobQuarantined\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A proof was refused as invalid, or has failed too often, so the node tries it only now and then. Its block and all later ones cannot settle without it."
          description: "Fix what the failure names: the proving program, or the ledger that served the witness. The node tries again every few minutes. To try at once, run `lignum jobs retry --all`. If other provers fail at the same block, for example because it is too large, send this message to the rollup's team. It must follow \"A batch that cannot be proven\" in docs/rollup/recovery.md. Runbook: docs/prover/troubleshooting.md#a-proof-keeps-failing"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRoleFailing
        expr: "lignum_condition{code=\"RoleFailing\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A role of the node fails again and again. The node restarts it every 15 seconds; a cluster moves it to another host after eight failures. That is only a warning for the reward auditor, and for the role `node`, which serves a cluster's API. Settlement needs neither."
          description: "Fix what the failure names. The node keeps restarting the role, and its other roles run."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRoleFailing
        expr: "lignum_condition{code=\"RoleFailing\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A role of the node fails again and again. The node restarts it every 15 seconds; a cluster moves it to another host after eight failures. That is only a warning for the reward auditor, and for the role `node`, which serves a cluster's API. Settlement needs neither."
          description: "Fix what the failure names. The node keeps restarting the role, and its other roles run."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProgramDown
        expr: "lignum_condition{code=\"ProgramDown\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Under `lignum up`: the validator, `post` or the prover has ended, does not answer, or cannot start."
          description: "Fix what the failure names. `lignum up` keeps trying, and has each program's log in its folder `logs`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumStepFailing
        expr: "lignum_condition{code=\"StepFailing\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A step that the node repeats keeps failing. The alarm is blocking if that keeps a validator from making batches."
          description: "Fix what the failure names. The node keeps trying."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumStepFailing
        expr: "lignum_condition{code=\"StepFailing\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A step that the node repeats keeps failing. The alarm is blocking if that keeps a validator from making batches."
          description: "Fix what the failure names. The node keeps trying."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumStrategyFailing
        expr: "lignum_condition{code=\"StrategyFailing\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The strategy function of a program that embeds the node has thrown, has returned a job that it was not offered, or is slow."
          description: "Correct the function that your program passes as `strategy`, and restart the program. Until then, the node keeps calling it."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProverFailing
        expr: "lignum_condition{code=\"ProverFailing\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A host fails at every proof of one kind, such as merges. It gets jobs less and less often. That is only a warning while other hosts prove."
          description: "Check this host's memory and disk, its proving keys, and the external prover if it has one. A ledger that serves wrong witnesses can have the same effect. The host keeps trying, and `lignum jobs list` shows at which block. If other provers fail at the same block, for example because it is too large, send this message to the rollup's team. It must follow \"A batch that cannot be proven\" in docs/rollup/recovery.md. Runbook: docs/prover/troubleshooting.md#a-proof-keeps-failing"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProverFailing
        expr: "lignum_condition{code=\"ProverFailing\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A host fails at every proof of one kind, such as merges. It gets jobs less and less often. That is only a warning while other hosts prove."
          description: "Check this host's memory and disk, its proving keys, and the external prover if it has one. A ledger that serves wrong witnesses can have the same effect. The host keeps trying, and `lignum jobs list` shows at which block. If other provers fail at the same block, for example because it is too large, send this message to the rollup's team. It must follow \"A batch that cannot be proven\" in docs/rollup/recovery.md. Runbook: docs/prover/troubleshooting.md#a-proof-keeps-failing"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProofServiceFailing
        expr: "lignum_condition{code=\"ProofServiceFailing\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The service from which the node buys its proofs fails at all of them, or at some: it is down, refuses, gets no bids, or the balance there is empty."
          description: "Fix what the reason names, or ask the service. The node tries again every minute, and buys no proof twice. To end a pause after lost orders, run `lignum jobs retry --all`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProofServiceFailing
        expr: "lignum_condition{code=\"ProofServiceFailing\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The service from which the node buys its proofs fails at all of them, or at some: it is down, refuses, gets no bids, or the balance there is empty."
          description: "Fix what the reason names, or ask the service. The node tries again every minute, and buys no proof twice. To end a pause after lost orders, run `lignum jobs retry --all`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumHostSuperseded
        expr: "lignum_condition{code=\"HostSuperseded\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Another process has joined the cluster with this host's name. This host proves nothing until that process leaves."
          description: "Restart one of them with another `--name`, or `cluster.name` in its configuration. The other resumes by itself."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNoWorkers
        expr: "lignum_condition{code=\"NoWorkers\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Blocks wait for their proofs, and no host of this operator has a worker. That is only a warning if `proving.workers` is 0."
          description: "Start a host with `--role prover` and its own `--name`, or raise `proving.workers`. `lignum status` lists the hosts. Runbook: docs/prover/troubleshooting.md#a-host-is-down"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNoWorkers
        expr: "lignum_condition{code=\"NoWorkers\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Blocks wait for their proofs, and no host of this operator has a worker. That is only a warning if `proving.workers` is 0."
          description: "Start a host with `--role prover` and its own `--name`, or raise `proving.workers`. `lignum status` lists the hosts. Runbook: docs/prover/troubleshooting.md#a-host-is-down"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProofBudgetSpent
        expr: "lignum_condition{code=\"ProofBudgetSpent\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The proofs that the node has bought in the last 24 hours leave too little of its budget for another."
          description: "Raise `buying.dailyBudget`, or wait. The node goes on when its purchases are a day old."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumLossAllowanceLow
        expr: "lignum_condition{code=\"LossAllowanceLow\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Proofs at a loss have used over half of `work.lossAllowance`, or a block waits for it. It refills evenly in 24 hours."
          description: "If this lasts, ask the rollup's team to raise `price.floor`. To lose less, lower `work.lossAllowance`. If settlement waits for it, raise it."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumCheckpointTooFar
        expr: "lignum_condition{code=\"CheckpointTooFar\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The next checkpoint is more blocks away than one settlement transaction can cover, so nothing can settle."
          description: "Raise `settling.maxBlocks` or the proof system's `maxHeaders`, or have the rollup lower its `checkpointInterval`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumJobsStuck
        expr: "lignum_condition{code=\"JobsStuck\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "No host that proves for this operator can do some of the jobs."
          description: "Start a host that has what is missing. `lignum jobs list` shows the jobs. Runbook: docs/prover/troubleshooting.md#a-host-is-down"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProofsReplaced
        expr: "lignum_condition{code=\"ProofsReplaced\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Another prover settles its own proofs in place of this node's. To save money, the node proves only blocks that wait longer than usual."
          description: "Check that `lignum status` shows peers, then wait. The node tries proving again every 15 minutes to 8 hours, and goes on if L1 pays it. `work.standBack` set to false makes it prove at a loss. Runbook: docs/prover/troubleshooting.md#it-proves-but-earns-nothing"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNoBlocksAssigned
        expr: "lignum_condition{code=\"NoBlocksAssigned\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The rollup assigns its blocks to registered provers, and this prover is not registered. Its proofs earn no prover fees."
          description: "Run `lignum register` with the node's configuration. This locks a bond. Blocks are assigned to it from the next update on."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNodeUntimed
        expr: "lignum_condition{code=\"NodeUntimed\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The node gets work only once it has shown its speed, and the proofs with which it times itself fail, do not end, or are not allowed by its settings."
          description: "`lignum jobs list` shows why a proof has failed, and `lignum doctor` checks the prover. If the price is the cause, lower `work.reservationPrice`, or wait. The node tries again by itself."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumLeaderShunned
        expr: "lignum_condition{code=\"LeaderShunned\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A prover that had the first right to settle some blocks has used its own proofs in place of this node's. The node no longer helps with that prover's blocks, unless they are late. That can last for days."
          description: "Check that `lignum status` shows peers. The node tries again by itself after at most 32 runs for each registered prover."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumLedgerUnavailable
        expr: "lignum_condition{code=\"LedgerUnavailable\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The ledger does not answer, gives invalid answers, or lacks a block that L1 has a checkpoint of. The node proves and settles the blocks that it has."
          description: "Check that the rollup's validators or its sequencer answer at `ledger.url`. If the address has changed, get the new `join.json`. If its answers are invalid, `lignum check ledger URL` shows why. The node goes on by itself."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumLedgerUnavailable
        expr: "lignum_condition{code=\"LedgerUnavailable\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The ledger does not answer, gives invalid answers, or lacks a block that L1 has a checkpoint of. The node proves and settles the blocks that it has."
          description: "Check that the rollup's validators or its sequencer answer at `ledger.url`. If the address has changed, get the new `join.json`. If its answers are invalid, `lignum check ledger URL` shows why. The node goes on by itself."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumLedgerContradicted
        expr: "lignum_condition{code=\"LedgerContradicted\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A ledger's block differs from the one that a checkpoint on L1 names. The node uses that ledger's blocks only up to the last checkpoint that matches."
          description: "Tell the ledger's operator, or add another server to `ledger.url`. After a revert, check that the L1 provider is up to date. The node goes on by itself once a server agrees with L1."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumWitnessTooLarge
        expr: "lignum_condition{code=\"WitnessTooLarge\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The ledger's answer with a block's witness has more than 16 MiB. The node cannot prove that block, and asks again every five minutes."
          description: "Ask the rollup's team to serve the large part of the witness as a file, at `GET /witness-file`: docs/rollup/ledger.md#witness-files shows how."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumWitnessFileTooLarge
        expr: "lignum_condition{code=\"WitnessFileTooLarge\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A block's witness file is larger than the node's limit. The node does not download it, and quarantines the job."
          description: "Raise `ledger.maxWitnessFile` if the disk has room, and restart the node. It tries again within minutes."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumWitnessFileDiffers
        expr: "lignum_condition{code=\"WitnessFileDiffers\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The ledger sent a witness file with another size or hash than the witness names. The node refuses the file, and the job's attempt fails."
          description: "Tell the rollup's team, and check any proxy in front of the ledger. The node goes on by itself once the file is right."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumDiskUnusable
        expr: "lignum_condition{code=\"DiskUnusable\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A host cannot store the witness file of a block, usually because its disk is full. That block's job waits."
          description: "Free some space, or repair the disk. The node goes on by itself. Runbook: docs/prover/troubleshooting.md#the-disk-is-full"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumDiskUnusable
        expr: "lignum_condition{code=\"DiskUnusable\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A host cannot store the witness file of a block, usually because its disk is full. That block's job waits."
          description: "Free some space, or repair the disk. The node goes on by itself. Runbook: docs/prover/troubleshooting.md#the-disk-is-full"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumDatabaseUnavailable
        expr: "lignum_condition{code=\"DatabaseUnavailable\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The database does not work: its disk is full, or Postgres is down, read-only, or no longer the one that the host started with. The node sends nothing that it could not record first."
          description: "Fix what the reason names, and the node goes on by itself. Do not delete the database: it has the record of what the node has sent. If you change Postgres' URL or certificate files, restart the hosts."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRowUnreadable
        expr: "lignum_condition{code=\"RowUnreadable\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A row of the database cannot be read. The node leaves it out, and makes or fetches again what it held."
          description: "If hosts of several versions use the database, bring all to the newest. Else check its disk. What the row held is made or fetched again where it is needed."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumL1Unavailable
        expr: "lignum_condition{code=\"L1Unavailable\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "L1 does not answer, refuses some kind of request, or shows no new block for 90 seconds (ten minutes on a development chain without steady blocks). The node proves the blocks that it knows, and settles nothing unless another of its hosts has L1."
          description: "Check the L1 provider and its limits, or configure another one. The node keeps asking."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumL1Unavailable
        expr: "lignum_condition{code=\"L1Unavailable\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 does not answer, refuses some kind of request, or shows no new block for 90 seconds (ten minutes on a development chain without steady blocks). The node proves the blocks that it knows, and settles nothing unless another of its hosts has L1."
          description: "Check the L1 provider and its limits, or configure another one. The node keeps asking."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumL1Unreadable
        expr: "lignum_condition{code=\"L1Unreadable\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "L1 does not show the contracts' events, shows events that this version does not know, or shows events that the contracts' state refutes. The program keeps its last view of L1."
          description: "If the alarm blames the logs, add or configure another L1 provider. Otherwise check that the contracts' addresses are right and that this version of lignum is made for them."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumL1Unreadable
        expr: "lignum_condition{code=\"L1Unreadable\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 does not show the contracts' events, shows events that this version does not know, or shows events that the contracts' state refutes. The program keeps its last view of L1."
          description: "If the alarm blames the logs, add or configure another L1 provider. Otherwise check that the contracts' addresses are right and that this version of lignum is made for them."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumCertificateInvalid
        expr: "lignum_condition{code=\"CertificateInvalid\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The rollup's contract on L1 has accepted checkpoints, but this node finds their signatures invalid."
          description: "Stop the node, and ask the rollup's team: the contract on L1 or this node is wrong about who validates."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSchemeUnknown
        expr: "lignum_condition{code=\"SchemeUnknown\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The validators sign by a scheme that this version cannot verify, or have certified the newest checkpoints by one. The program accepts nothing that was signed by that scheme."
          description: "Upgrade lignum to the version that the rollup's team names. If the team has not planned this change, the keys of its governor or its validators are stolen: see docs/rollup/decisions.md#recover-from-stolen-keys."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumClockOff
        expr: "lignum_condition{code=\"ClockOff\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "This machine's clock differs from the timestamps of L1's blocks and from the clocks of other provers. Those ignore what the node announces."
          description: "Set the clock, and keep it set: `timedatectl set-ntp true` on most systems. If it is right, check that the L1 provider is in sync."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumMoneyDiffers
        expr: "lignum_condition{code=\"MoneyDiffers\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Balances or credits on L1 are not what events and rules say."
          description: "Stop the node, and send its log to lignum's maintainers: the contracts, L1's answers or this node are wrong about money. Runbook: docs/prover/troubleshooting.md#l1s-balances-differ"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSettlementFundLow
        expr: "lignum_condition{code=\"SettlementFundLow\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The settlement fund cannot pay for a full update at the present base fee. Updates may then not be worth their gas."
          description: "Ask the rollup's team to pay in: `lignum post` does while its account has ether. Any account can call `fundSettlement()` on the vault."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumVaultShort
        expr: "lignum_condition{code=\"VaultShort\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The vault lacks prover fees of blocks that wait. An update records them as debts, and no fund refunds that gas."
          description: "Ask the rollup's team to pay: `lignum post` does, and any account can call `fund()` on the vault. To settle anyway, raise `settling.maxLoss`. Under Amsterdam, each debt costs 0.00011 ETH for each gwei of the gas price. An update records one for each pot."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRevisionUnknown
        expr: "lignum_condition{code=\"RevisionUnknown\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The rollup's contracts are newer than this version of lignum, which cannot check the rewards that they pay."
          description: "Update lignum, and restart the node: see docs/start/upgrading.md#the-steps."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSuccessorNamed
        expr: "lignum_condition{code=\"SuccessorNamed\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The rollup has decided to replace the contract that verifies proofs. The node follows the new one by itself, if it has its proving keys."
          description: "Ask the rollup's team what changes. If the alarm says that the new contract does not take your proofs: Get the new link from the rollup's team, and run `lignum join` with it in the node's folder. That fetches the new proving-key folder, and asks you. If the link brings none, get the folder from the team, add it to `proving.keys` beside the present one, and restart the node. `lignum doctor` confirms that it is ready. It then changes over by itself. Under `lignum up`, only restart `up`, which takes the folder from rollup.json. Runbook: docs/prover/maintenance.md#a-new-program"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumHostLacksKeys
        expr: "lignum_condition{code=\"HostLacksKeys\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "One of the operator's hosts lacks the proving keys of an upgrade, which others have. Once L1 has installed the upgrade, that host proves nothing. If it is the one that plans and settles, all hosts stop."
          description: "Add the new proving-key folder to that host's `proving.keys` or `--keys`, and restart it. Runbook: docs/prover/maintenance.md#a-new-program"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProofsNotTaken
        expr: "lignum_condition{code=\"ProofsNotTaken\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 has no verifier for this node's proofs, as after an upgrade to other proving keys."
          description: "Ask the rollup's team which proving keys and which version of lignum to use. Run `lignum join` with its current link, or add new keys to `proving.keys` and restart the node. Until then, this node settles nothing."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProofRefused
        expr: "lignum_condition{code=\"ProofRefused\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 refuses the proof of an update that consists of proofs which this node accepts. The node tries again with further blocks."
          description: "Check the build and the keys of this node's prover. If they are right, compare the rollup's own proof system with its verifier on L1: docs/rollup/proof-systems.md#the-verifier-contract says what both must agree on. Until then, this node settles nothing."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProviderFailing
        expr: "lignum_condition{code=\"ProviderFailing\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "One of the L1 providers fails. The node asks the others."
          description: "Check its limits, or name another one in `l1.url`. The node asks the others meanwhile, if there are any."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProviderUnfit
        expr: "lignum_condition{code=\"ProviderUnfit\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "An L1 provider lacks something that the program needs, such as the state of the last 64 blocks. Unless another provider has it, the program can stall when it first asks for that."
          description: "Change its settings or plan, or name another one in `l1.url`. docs/prover/providers.md#what-a-provider-must-serve lists the needs. The node tries again each minute."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRelayFailing
        expr: "lignum_condition{code=\"RelayFailing\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The private relay fails, or gets no transaction included. The node sends through the public providers."
          description: "Check the relay, or name another one in l1.sendUrl. Meanwhile the node's transactions are public."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProvidersDisagree
        expr: "lignum_condition{code=\"ProvidersDisagree\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 providers answer a question about money differently, as of the same block. The node signs nothing until they agree."
          description: "Find out which provider is wrong, for instance with a block explorer, and take it out of `l1.url`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumBudgetSpent
        expr: "lignum_condition{code=\"BudgetSpent\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The next transaction could cost more than is left of the operator's budget for 24 hours."
          description: "If the costs are fair, raise settling.dailyBudget, or settling.grossDailyBudget if the alarm names it. Else look up on L1 what the transactions were paid. Earnings offset gas only with two providers in l1.url."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumGasTooDear
        expr: "lignum_condition{code=\"GasTooDear\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Gas costs more than the operator's limit. L1 reverts blocks that are not settled in time."
          description: "Wait until gas is cheaper, or raise settling.maxFeePerGas, settling.maxPriorityFeePerGas or settling.maxLoss, whichever the alarm names. Blocks that are not settled in time are reverted."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRepeatedReverts
        expr: "lignum_condition{code=\"RepeatedReverts\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "L1 reverted several transactions of a kind in a row. The node backs off from that kind. The alarm is blocking if those are the transactions that settle blocks."
          description: "Look up the transaction on L1. If it ran out of gas, put another provider first in l1.url. If another prover has made the same call just before, the node has only lost a race. Otherwise check that the node's version and configuration are the rollup's. Then run `lignum jobs retry --all` to end a prover's back-off."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRepeatedReverts
        expr: "lignum_condition{code=\"RepeatedReverts\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 reverted several transactions of a kind in a row. The node backs off from that kind. The alarm is blocking if those are the transactions that settle blocks."
          description: "Look up the transaction on L1. If it ran out of gas, put another provider first in l1.url. If another prover has made the same call just before, the node has only lost a race. Otherwise check that the node's version and configuration are the rollup's. Then run `lignum jobs retry --all` to end a prover's back-off."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumForeignTransaction
        expr: "lignum_condition{code=\"ForeignTransaction\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A transaction that the node did not send is on its way from the node's account. The node waits for it."
          description: "Send that transaction again at a higher fee, or cancel it, with the wallet that sent it. Use another account for other purposes. If neither you nor a program of yours sent it, follow \"After a theft\" in docs/prover/keys.md. Runbook: docs/prover/troubleshooting.md#a-transaction-is-stuck"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNonceUnexplained
        expr: "lignum_condition{code=\"NonceUnexplained\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 says that a nonce is used, and does not show by which transaction. Until it does, the node's own transaction may still be valid."
          description: "Check the account's nonce at another L1 provider. Name at least two providers in l1.url, so that the node compares them."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumTransactionRefused
        expr: "lignum_condition{code=\"TransactionRefused\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 does not take a transaction of the node."
          description: "Fix what L1 names, or add another L1 provider to l1.url."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumTransactionTooLarge
        expr: "lignum_condition{code=\"TransactionTooLarge\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Even the smallest update has more bytes than L1's mempools take."
          description: "Tell the rollup's team: its proof system must make smaller final proofs, or its checkpoints must be closer together, because an update's proof must reach up to a checkpoint."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSignatureMissing
        expr: "lignum_condition{code=\"SignatureMissing\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The remote signer gives no signature. The node keeps proving, and sends nothing new."
          description: "Check that the remote signer in `l1.signer` runs, has the account's key, and is set to L1's chain id. The node keeps asking."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSignatureMissing
        expr: "lignum_condition{code=\"SignatureMissing\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The remote signer gives no signature. The node keeps proving, and sends nothing new."
          description: "Check that the remote signer in `l1.signer` runs, has the account's key, and is set to L1's chain id. The node keeps asking."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumStoredTransactionUnreadable
        expr: "lignum_condition{code=\"StoredTransactionUnreadable\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The database has a transaction that cannot be read. L1 may still include it, so the node signs nothing else until L1 has used its nonce."
          description: "Restore the row from a copy of the database. Or use up the nonce: send an empty transaction with it from the node's account, with any wallet."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumAccountEmpty
        expr: "lignum_condition{code=\"AccountEmpty\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The account cannot pay for the gas of the next transaction. The node keeps proving, and other provers may settle its proofs."
          description: "Send ether to ACCOUNT. If it was not the node that emptied it, send nothing, and follow \"After a theft\" in docs/prover/keys.md. The node claims its credit by itself if that pays this account, and is worth its gas."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumAccountLow
        expr: "lignum_condition{code=\"AccountLow\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The account that pays for L1's gas can soon pay for no more updates."
          description: "Send ether to ACCOUNT. The node claims its credit by itself if that pays this account, and is worth its gas."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumStoredTransactionForeign
        expr: "lignum_condition{code=\"StoredTransactionForeign\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The database has a transaction that this node did not sign. The node does not send it."
          description: "If you have given the node another key, the transaction is of the former one, and nothing is wrong. Otherwise find out who can write to the node's database, and change its password. Restart the node to end this alarm."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumProverFeesHigh
        expr: "lignum_condition{code=\"ProverFeesHigh\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The prover fees of the last 24 hours exceed the rollup's `price.dailyLimit`. They are still paid."
          description: "Look at the load and the price with `lignum watch`. If both are as intended, raise `price.dailyLimit` in rollup.json, and restart the poster. If not, cap what the poster pays with `l1.dailyPayments` in the same way, while you look for the cause."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPaymentsLimited
        expr: "lignum_condition{code=\"PaymentsLimited\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The poster has paid `l1.dailyPayments` in 24 hours. Checkpoints go on, and it pays the rest later."
          description: "If no validator raises `CheckpointDiffers` or `SourceForked`, the fees are true: raise `l1.dailyPayments` in rollup.json, and restart the poster. Otherwise a thief has invented them: follow \"Recover from stolen keys\" in docs/rollup/decisions.md."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumInputsSetAside
        expr: "lignum_condition{code=\"InputsSetAside\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "In the last 24 hours, a sequencer has set aside inputs that alone exceed `blockGas`. Its blocks go on."
          description: "The table `set_aside` of ledger.db keeps them, and no block executes them. Let your program refuse such inputs before it calls `submit`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumNoBlockFits
        expr: "lignum_condition{code=\"NoBlockFits\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Each block that a sequencer's `execute` returns exceeds `blockGas`, and no single input is to blame."
          description: "Let `execute` return a smaller block, or raise `blockGas` in rollup.json and run `lignum deploy`. That ends the rollup's link, so publish the new link or join.json."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumBackupSkipped
        expr: "lignum_condition{code=\"BackupSkipped\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A sequencer could not make the regular copy of its ledger. Its blocks go on, and its older copies stay."
          description: "Make room for one more copy in the folder `backups`, or correct its permissions. The sequencer tries again every minute. Runbook: docs/rollup/sequencer.md#restore-a-backup"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPostingPaused
        expr: "lignum_condition{code=\"PostingPaused\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "L1 has reverted three of the poster's transactions of one kind in a row, and no rival explains that."
          description: "Look up the transaction on L1. If it ran out of gas, put another provider first in `l1.url`. The poster tries again within ten minutes, or at once after a restart."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumDebtNotAccepted
        expr: "lignum_condition{code=\"DebtNotAccepted\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Blocks from before a recovery have unpaid prover fees, which a thief may have invented. The vault pays its oldest debts first, so the poster pays no prover fees. Checkpoints go on."
          description: "Finish the recovery first, because the fees of the blocks that it skips are not owed. To pay the rest, set `l1.acceptedDebt` in rollup.json to the amount that this alarm then shows, and restart the poster. The only way not to pay it is to deploy a new rollup. Runbook: docs/rollup/decisions.md#false-fees"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourceDown
        expr: "lignum_condition{code=\"SourceDown\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator's L2 node does not answer, or its answers cannot be read. The validator makes no batch."
          description: "Start the node, and check that `--source` names it. The validator goes on by itself. If all validators fail at one block, follow \"A block that cannot be read\" in docs/rollup/recovery.md. Runbook: docs/rollup/recovery.md#an-l2-node-is-down"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourceBehind
        expr: "lignum_condition{code=\"SourceBehind\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator's L2 node lacks blocks that the validator or L1 already has. Or the blocks that it serves do not lead to the one that it names as final."
          description: "Check that `--source` names a node of the rollup's chain. Check the node's peers, and let it catch up. If `--source` names a load balancer or a cache, check each node behind it. The validator goes on by itself. If L1 has a checkpoint of blocks that no node has, follow \"The chain rolls back\" in docs/rollup/recovery.md if the chain has dropped them, and otherwise \"Recover from stolen keys\" in docs/rollup/decisions.md."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumBatchesLate
        expr: "lignum_condition{code=\"BatchesLate\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator's batches or witnesses are over two minutes behind its node's final block."
          description: "Wait if the lag shrinks. Otherwise give the validator a nearer or faster node, and check its CPU and disk."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumValidatorBehind
        expr: "lignum_condition{code=\"ValidatorBehind\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator tells `watch` or `post` that it has the alarm `BatchesLate`. Or its node's final block stands, while those of other validators go on."
          description: "Tell its operator. If a third of the validators are behind, checkpoints are, too."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourceIdle
        expr: "lignum_condition{code=\"SourceIdle\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator's L2 node has no new final block, and its head does not grow either."
          description: "Check the chain's consensus and the node's peers. A chain without empty blocks may just have no users. If `lignum post` waits for a further block, send a transaction on the chain."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourcePruned
        expr: "lignum_condition{code=\"SourcePruned\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator's L2 node has deleted blocks that the validator needs, and no other validator supplies their batches."
          description: "Name an L2 node that has those blocks in `--source`. Or have this node sync them again: on an OP Stack chain, let op-node derive the chain from L1 again, from before those blocks. Or wait until L1 has a checkpoint beyond them, from which the validator can go on. If all validators fail at one block, follow \"A block that cannot be read\" in docs/rollup/recovery.md. Runbook: docs/rollup/recovery.md#a-block-that-cannot-be-read"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSurchargeUnknown
        expr: "lignum_condition{code=\"SurchargeUnknown\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The rollup's terms have a schedule, and a validator's L2 node does not count the costly work of a block. The validator makes no batch, because it would have to guess the prover gas."
          description: "Name a node that passes `lignum check source` in `--source`, and the validator goes on by itself. If a trace times out, raise geth's `HTTPTimeouts.WriteTimeout`. If too few validators can count that block, the team ends the gas schedule with `lignum terms change --schedule none --from-batch BATCH --replace`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourceForeign
        expr: "lignum_condition{code=\"SourceForeign\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator's L2 node is of another chain: it lacks the block at which the rollup starts. The validator signs nothing."
          description: "Name a node of the rollup's own chain in `--source`. If the address is right, check the proxy or the DNS record behind it, and the network that the node was started for. The validator goes on by itself."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourceForked
        expr: "lignum_condition{code=\"SourceForked\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator's L2 node contradicts a checkpoint on L1, or a stored batch. The validator signs nothing."
          description: "Check that `--source` names a node of the rollup's chain. Compare the node's blocks, join.json and terms.json with those of another validator. If only this node differs, resync it, and keep the validator's data. If the chain has rolled back, the validator follows by itself, at the latest after L1's revert, which a governor can bring forward: see \"The chain rolls back\" in docs/rollup/recovery.md. If no validator has signed L1's batch, follow \"Recover from stolen keys\" in docs/rollup/decisions.md. If L1 has settled a batch that the validators cannot continue, follow \"Restart the ledger\" in docs/rollup/recovery.md, where all validators get `--restart-at BATCH:HEIGHT`. Their operators must agree on HEIGHT, a recent final L2 block. Runbook: docs/rollup/recovery.md#the-chain-rolls-back"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRevertNotFinal
        expr: "lignum_condition{code=\"RevertNotFinal\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "L1 has reverted a batch, and under the present terms that batch ends at another L2 block. The validator signs nothing until the revert is final."
          description: "Wait: Ethereum finalizes a block in about 13 minutes. If it takes much longer, check the L1 provider."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumL1FinalityStalled
        expr: "lignum_condition{code=\"L1FinalityStalled\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 has finalized nothing for 20 to 30 minutes by default, as a validator's provider tells it. A batch's price needs a finalized block, so the validator makes no batch."
          description: "If another provider has a later finalized block, name it in `--l1`. Otherwise wait: batches resume when L1 finalizes. Runbook: docs/rollup/recovery.md#l1s-finality-stops"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourceRestarted
        expr: "lignum_condition{code=\"SourceRestarted\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator's chain has restarted from a new genesis, so no block continues the last batch. The message names BATCH, the first batch that L1 lacks."
          description: "Tell the team, and follow \"Restart the ledger\" in docs/rollup/recovery.md, where all validators get `--restart-at BATCH:HEIGHT`. Their operators must agree on HEIGHT, a recent final L2 block. Runbook: docs/rollup/recovery.md#restart-the-ledger"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRestartIgnored
        expr: "lignum_condition{code=\"RestartIgnored\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator's `--restart-at` names another batch than the first that L1 lacks, or L1 contradicts it."
          description: "Check BATCH:HEIGHT with the team, or remove the option if checkpoints go on. To restart now, follow \"Restart the ledger\" in docs/rollup/recovery.md, where all validators get `--restart-at BATCH:HEIGHT`. Their operators must agree on HEIGHT, a recent final L2 block. Runbook: docs/rollup/recovery.md#restart-the-ledger"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumCheckpointDiffers
        expr: "lignum_condition{code=\"CheckpointDiffers\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A checkpoint on L1 has other values than the validator's batch, as after a theft of keys. The validator can continue L1's newest checkpoint, and goes on signing."
          description: "Tell the team, and approve no upgrade that resumes at this batch. If other validators say the same, follow \"Recover from stolen keys\" in docs/rollup/decisions.md, or \"Recover from a false block\" if L1 has settled another blockHash. If only this validator differs, delete its batches.db, and keep signed.db. Runbook: docs/rollup/recovery.md#a-checkpoint-with-false-values"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumTotalsTooLow
        expr: "lignum_condition{code=\"TotalsTooLow\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "L1 counts more prover fees or gas for the settled batches than the validator does, so it refuses every update. The validator signs nothing."
          description: "If only this validator says so, delete its batches.db, and keep signed.db. Otherwise a successor has resumed at false totals: follow \"Restart the ledger\" in docs/rollup/recovery.md, where all validators get `--restart-at BATCH:HEIGHT`. Their operators must agree on HEIGHT, a recent final L2 block. The totals then go on from L1's. Runbook: docs/rollup/recovery.md#restart-the-ledger"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSigningRecordIncomplete
        expr: "lignum_condition{code=\"SigningRecordIncomplete\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator's `signed.db` is lost, or older than its last signature. It serves the ledger, and signs nothing."
          description: "If `SourceForked` is on too, and you have restored no backup, assume a theft, and confirm nothing. Check that the validator has the right data folder, and that the key runs nowhere else. If the file is gone or restored, check that the node has the same blocks as other validators, and start again with `--confirm-record CODE`. If it was neither, the key may be stolen: follow \"Recover from stolen keys\" in docs/rollup/decisions.md. Runbook: docs/rollup/recovery.md#a-lost-signing-record"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumClientUnsafe
        expr: "lignum_condition{code=\"ClientUnsafe\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator's L2 node is geth 1.16.4 to 1.17.1, which may refuse all blocks after a request for a witness."
          description: "Update it to geth 1.17.2 or newer. Until then, a new validator asks it for no witness."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSourceUnfit
        expr: "lignum_condition{code=\"SourceUnfit\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator's L2 node or its chain fails a check of `lignum check source`. Batches go on, but provers may later lack data or meet a block that they cannot prove, or validators may disagree on a surcharge."
          description: "Run `lignum check source` with the validator's `--source`, and do what it says."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumWitnessMissing
        expr: "lignum_condition{code=\"WitnessMissing\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator cannot get or store the witness of an unproven batch. Provers must get it from another ledger. The alarm is blocking if the rollup has no other validator, and settlement waits for that batch."
          description: "Run `lignum check source`, which says what the node lacks. Keep 1 GB and twice the largest witness free on the disk of the data folder. If a large witness times out or breaks off, raise geth's `HTTPTimeouts.WriteTimeout`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumWitnessMissing
        expr: "lignum_condition{code=\"WitnessMissing\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator cannot get or store the witness of an unproven batch. Provers must get it from another ledger. The alarm is blocking if the rollup has no other validator, and settlement waits for that batch."
          description: "Run `lignum check source`, which says what the node lacks. Keep 1 GB and twice the largest witness free on the disk of the data folder. If a large witness times out or breaks off, raise geth's `HTTPTimeouts.WriteTimeout`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumValidatorFailing
        expr: "lignum_condition{code=\"ValidatorFailing\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "`lignum post` leaves a validator out: it does not answer, is behind, has other batches, or signs wrongly."
          description: "If it only waits for a block that L1 has not finalized yet, do nothing. Otherwise tell its operator. If it has moved, correct its `url` in join.json. Under `lignum up`, correct it in rollup.json, and restart `up`. If it does not come back, replace it with `lignum propose hand-over`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumTermsDiffer
        expr: "lignum_condition{code=\"TermsDiffer\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator's terms.json differs from that of `lignum post`. If the validator lacks a change, `post` does not ask for its signatures from that change's first batch on."
          description: "Put the team's newest terms.json beside the join.json of the validator, and of `post`. A validator that ignores the file needs a newer lignum."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumTermsUnusable
        expr: "lignum_condition{code=\"TermsUnusable\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "`terms.json`, the team's list of changes to the price and the size of batches, cannot be read. Or it lacks a change that an earlier version of the file had. The program keeps the terms that it had."
          description: "Run `lignum terms accept` with this program's --join, or get the newest terms.json from the rollup's team. Only if the version that the program has read before was wrong, restart the program. In that case, a validator must first delete batches.db, and keep signed.db."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumTermsNotAccepted
        expr: "lignum_condition{code=\"TermsNotAccepted\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A mirror has been given a validator's key, and its batches have terms that it learnt from other validators. It signs no checkpoint until its operator has accepted these terms."
          description: "Run `lignum terms accept` with this validator's --join, or copy the team's terms.json beside its join.json. If the learnt terms are wrong, stop the validator, delete batches.db, and keep signed.db."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPostingStalled
        expr: "lignum_condition{code=\"PostingStalled\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The poster gets no checkpoint registered, although the chain is not idle. The message says what it waits for."
          description: "Check the party that the message names. If the poster waits for a further block, send a transaction on the chain. Runbook: docs/rollup/recovery.md#no-checkpoints-reach-l1"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumChainIdle
        expr: "lignum_condition{code=\"ChainIdle\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The poster has had nothing to register for five times the usual time between checkpoints, and for at least 15 minutes."
          description: "Check that the chain makes final blocks. A chain without empty blocks may just have no users."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumQuorumMissing
        expr: "lignum_condition{code=\"QuorumMissing\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Too few validators sign, so `lignum post` registers no checkpoint."
          description: "`ValidatorFailing` has the reason and the remedy for each. L1 catches up by itself when they are back. Validators may also have different batches. If their nodes have the same blocks, the gas schedule is the likely cause: clients trace some transactions differently. End it with `lignum terms change --schedule none --from-batch BATCH --replace`, and give terms.json to every validator. Runbook: docs/rollup/recovery.md#no-checkpoints-reach-l1"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSettlementLate
        expr: "lignum_condition{code=\"SettlementLate\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The oldest unsettled block has been final for longer than the latency target. At twice that time, `SettlementOverdue` takes over."
          description: "The alarm says who must act: the team, a validator's operator or the provers. Run `lignum watch --once` to read it. Runbook: docs/rollup/recovery.md#settlement-is-late"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSettlementOverdue
        expr: "lignum_condition{code=\"SettlementOverdue\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The oldest unsettled block has been final for over twice the time in which it should settle, usually `settleWithin` of rollup.json. The message says which step that block has reached, and what the validators and L1 show of the cause."
          description: "The alarm says who must act: the team, a validator's operator or the provers. Run `lignum watch --once` to read it. Runbook: docs/rollup/recovery.md#settlement-is-late"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumFinalityStalled
        expr: "lignum_condition{code=\"FinalityStalled\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The chain makes blocks, but none has become final for longer than a block should take to settle, usually `settleWithin` of rollup.json. Only final blocks settle."
          description: "If other L2 nodes have later final blocks, repair the validator's L2 node and its connection to L1. Otherwise the team must check the chain's consensus. On an OP Stack chain, check at once that the batcher runs and has ether: after the sequencing window, usually 12 hours, the chain drops the blocks that it has not posted. If finality always takes so long, raise `settleWithin`. Do not weaken `source.finality`. Runbook: docs/rollup/recovery.md#the-chains-finality-stops"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumValidatorSilent
        expr: "lignum_condition{code=\"ValidatorSilent\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A validator does not answer, or says that its L2 node does not. So it tells nothing about the chain's newest blocks. The alarm is blocking if the other validators are no quorum."
          description: "Tell its operator. If the validator itself does not answer, also check that this machine can reach the URL in join.json. Checkpoints stop while a third of the validators are down. Runbook: docs/rollup/recovery.md#no-checkpoints-reach-l1"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumValidatorSilent
        expr: "lignum_condition{code=\"ValidatorSilent\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A validator does not answer, or says that its L2 node does not. So it tells nothing about the chain's newest blocks. The alarm is blocking if the other validators are no quorum."
          description: "Tell its operator. If the validator itself does not answer, also check that this machine can reach the URL in join.json. Checkpoints stop while a third of the validators are down. Runbook: docs/rollup/recovery.md#no-checkpoints-reach-l1"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumL2Unreadable
        expr: "lignum_condition{code=\"L2Unreadable\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "So many validators cannot read their L2 nodes that the others are no quorum. No new block can settle."
          description: "Start the L2 nodes again. The alarm `SourceDown` on each validator's page says how its node has failed. The validators then go on by themselves. Runbook: docs/rollup/recovery.md#an-l2-node-is-down"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSequencerSilent
        expr: "lignum_condition{code=\"SequencerSilent\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The ledger of a rollup with its own sequencer does not answer. So it is unknown whether new blocks wait."
          description: "Check that the sequencer runs, and that this machine can reach `ledger.url` of join.json."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumBacklogGrowing
        expr: "lignum_condition{code=\"BacklogGrowing\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "Blocks come faster than they settle, and the oldest checkpoint has waited for longer than `targetLag`, 30 minutes by default."
          description: "Ask the provers what `lignum status` says. If their machines are busy, add provers. If it says that a proof pays less than their reservation price, raise the floor and the ceiling: for an existing L2, with `lignum terms change --price PRICE --ceiling PRICE`. Older blocks keep their price, so if they still wait, start a prover without `work.reservationPrice`: see docs/rollup/terms.md#when-proving-no-longer-pays. If nothing waits for a proof, updates are the bottleneck: have them raise `settling.maxBlocks`, up to the proof system's limit. Runbook: docs/rollup/recovery.md#settlement-falls-behind"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumTurnsNear
        expr: "lignum_condition{code=\"TurnsNear\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "No prover has settled the waiting blocks for 2.5 hours by default. After twice that time, the rollup's `idleFallback`, L1 offers a bounty to one prover after another. The alarm stays on during those turns."
          description: "Check that provers can reach the validators or the sequencer. Ask them what `lignum status` says. If it says that a proof pays less than their reservation price, raise the floor and the ceiling: for an existing L2, with `lignum terms change --price PRICE --ceiling PRICE`. Older blocks keep their price, so if they still wait, start a prover without `work.reservationPrice`: see docs/rollup/terms.md#when-proving-no-longer-pays. Runbook: docs/rollup/recovery.md#checkpoints-do-not-settle"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPriceRaised
        expr: "lignum_condition{code=\"PriceRaised\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The provers' price votes have raised the price. Either proving costs more, or a cartel has used a delay. The message says what the vote costs a day."
          description: "The team must check what proving costs now. If that has not risen, lower the ceiling to the floor at once, because provers can renew the vote: run `lignum terms change --ceiling FLOOR`, and give terms.json to the validators. If it has, raise the floor and the ceiling: for an existing L2, with `lignum terms change --price PRICE --ceiling PRICE`. Older blocks keep their price, so if they still wait, start a prover without `work.reservationPrice`. The vote also multiplies the new floor, so keep the ceiling at that floor until this alarm has ended. Runbook: docs/rollup/terms.md#provers-vote-for-a-higher-price"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPriceAtCeiling
        expr: "lignum_condition{code=\"PriceAtCeiling\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The provers' price votes ask for more than `price.ceiling`. Either proving costs more, or a cartel has used a delay. The message says what the vote costs a day."
          description: "The team must check what proving costs now. If that has not risen, lower the ceiling to the floor at once, because provers can renew the vote: run `lignum terms change --ceiling FLOOR`, and give terms.json to the validators. If it has, raise the floor and the ceiling: for an existing L2, with `lignum terms change --price PRICE --ceiling PRICE`. Older blocks keep their price, so if they still wait, start a prover without `work.reservationPrice`. The vote also multiplies the new floor, so keep the ceiling at that floor until this alarm has ended. Runbook: docs/rollup/terms.md#provers-vote-for-a-higher-price"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumEarlyRevert
        expr: "lignum_condition{code=\"EarlyRevert\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The governor has announced the revert of all unsettled checkpoints, without waiting for `proofDeadline`, the time that provers usually have to settle them."
          description: "If that is planned, keep `lignum post` running. If not, ask the governor's owners, and get a prover to settle. Runbook: docs/rollup/decisions.md#revert-useless-checkpoints"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRevertNear
        expr: "lignum_condition{code=\"RevertNear\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "Nothing has settled for so long, 14.5 hours by default, that L1 may soon drop the unsettled checkpoints. Or such a revert is announced."
          description: "Get a prover to settle, or start one with `lignum init` and `lignum node`. Any update restarts the clock. If the provers fail at the next batch, follow \"A batch that cannot be proven\" in docs/rollup/recovery.md. Runbook: docs/rollup/recovery.md#a-batch-that-cannot-be-proven"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumVerifiersOff
        expr: "lignum_condition{code=\"VerifiersOff\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "All verifiers are switched off. L1 settles nothing and reverts nothing."
          description: "The governor or the validators must install a successor with a working verifier: see docs/rollup/decisions.md#install-a-new-program. If one is named already, read `SuccessorPending` first."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSuccessorPending
        expr: "lignum_condition{code=\"SuccessorPending\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The rollup has decided to replace the contract that verifies proofs, and the new one is not installed yet. The alarm is blocking if that successor has a verifier with the keys of one that is switched off, or if it would stop settlement because its own verifiers are off."
          description: "If that is planned, give the provers any new keys, and run `lignum decide --install ADDRESS` when it is due. If not, withdraw it: see docs/rollup/decisions.md#withdraw-a-successor. If it undoes a switch-off, follow \"Switch a verifier off\" there before it is due. Runbook: docs/rollup/decisions.md#install-a-new-program"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumSuccessorPending
        expr: "lignum_condition{code=\"SuccessorPending\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The rollup has decided to replace the contract that verifies proofs, and the new one is not installed yet. The alarm is blocking if that successor has a verifier with the keys of one that is switched off, or if it would stop settlement because its own verifiers are off."
          description: "If that is planned, give the provers any new keys, and run `lignum decide --install ADDRESS` when it is due. If not, withdraw it: see docs/rollup/decisions.md#withdraw-a-successor. If it undoes a switch-off, follow \"Switch a verifier off\" there before it is due. Runbook: docs/rollup/decisions.md#install-a-new-program"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumCheckpointsStalled
        expr: "lignum_condition{code=\"CheckpointsStalled\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "A checkpoint is late by four planned intervals or an hour, and L1 has had none for half of `targetLag`, the time within which a checkpoint should settle. The alarm is blocking if too few validators can sign. `watch` raises it at once if they contradict L1."
          description: "Tell the operators of any validators that the alarm names. Check that the rollup makes blocks, and read the log of `lignum post` or of the sequencer. Runbook: docs/rollup/recovery.md#no-checkpoints-reach-l1"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumCheckpointsStalled
        expr: "lignum_condition{code=\"CheckpointsStalled\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "A checkpoint is late by four planned intervals or an hour, and L1 has had none for half of `targetLag`, the time within which a checkpoint should settle. The alarm is blocking if too few validators can sign. `watch` raises it at once if they contradict L1."
          description: "Tell the operators of any validators that the alarm names. Check that the rollup makes blocks, and read the log of `lignum post` or of the sequencer. Runbook: docs/rollup/recovery.md#no-checkpoints-reach-l1"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumFundRunningOut
        expr: "lignum_condition{code=\"FundRunningOut\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The settlement fund holds less than a full update takes at the present base fee."
          description: "Check that the paying account has ether: it refills the fund. Any account can call `fundSettlement()` on the vault."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumRefundTooLow
        expr: "lignum_condition{code=\"RefundTooLow\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "An update takes more gas than the settlement fund refunds, as after a fork of L1. Provers pay the rest, and stop when gas is expensive."
          description: "The rollup's team must run `lignum propose upgrade`, which measures the gas again. If rollup.json states too little in `market.gas` or `market.verifierGas`, the team must correct that first. Never take the figure from receipts, because a submitter can waste gas. Runbook: docs/rollup/decisions.md#install-a-new-program"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPayerRunningOut
        expr: "lignum_condition{code=\"PayerRunningOut\",severity=\"warning\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The account that pays for the rollup lasts for less than three days, or cannot pay the gas of ten checkpoints. The alarm is blocking if it cannot pay for one."
          description: "Send ether to ACCOUNT. Without it, checkpoints stop. If a thief has emptied that account, or the team has replaced it, send nothing: see \"Replace the paying account\" in docs/rollup/watch.md. Runbook: docs/rollup/watch.md#2-keep-the-account-funded"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumPayerRunningOut
        expr: "lignum_condition{code=\"PayerRunningOut\",severity=\"blocking\"} == 1"
        labels:
          severity: blocking
        annotations:
          summary: "The account that pays for the rollup lasts for less than three days, or cannot pay the gas of ten checkpoints. The alarm is blocking if it cannot pay for one."
          description: "Send ether to ACCOUNT. Without it, checkpoints stop. If a thief has emptied that account, or the team has replaced it, send nothing: see \"Replace the paying account\" in docs/rollup/watch.md. Runbook: docs/rollup/watch.md#2-keep-the-account-funded"
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumFeesUnpaid
        expr: "lignum_condition{code=\"FeesUnpaid\"} == 1"
        labels:
          severity: warning
        annotations:
          summary: "The vault owes prover fees for settled blocks."
          description: "Run `lignum post` or the sequencer with the paying account. If it runs, its log says what is left, or why it does not pay. Any account can pay with the vault's `fund()`. That credits the debts of 16 blocks at most, and `payDebts(n)` those of n more. After a theft of keys, first read \"False fees\" in docs/rollup/decisions.md."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumDown
        expr: "up{job=\"lignum\"} == 0"
        for: 5m
        labels:
          severity: blocking
        annotations:
          summary: "Prometheus cannot read the node's metrics."
          description: "See whether the node runs: `systemctl status 'lignum*'`. If it ended with code 2, the last line of its log says what to do."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: RollupProgramDown
        expr: "up{job=~\"lignum-(watch|post|validator|rpc)\"} == 0"
        for: 5m
        labels:
          severity: blocking
        annotations:
          summary: "Prometheus cannot read the metrics of {{ $labels.job }}."
          description: "See whether the program runs: `systemctl status {{ $labels.job }}`."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: RpcTagNotCurrent
        expr: "lignum_rpc_tag_current == 0"
        for: 5m
        labels:
          severity: blocking
        annotations:
          summary: "The tag {{ $labels.tag }} of `lignum rpc` fails or stands still, so its clients see no new settled block."
          description: "Read the reason at `/readyz`. Check the L2 node, L1's providers and the rollup's validators."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: RpcRequestsFailing
        expr: "sum without (outcome) (rate(lignum_rpc_requests_total{outcome=~\"node_failed|refused\"}[5m])) > 0.1 * sum without (outcome) (rate(lignum_rpc_requests_total[5m]))"
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "More than 10 % of the requests to `lignum rpc` are refused, or get no answer from the L2 node."
          description: "Read the error that the clients get. Check that the L2 node keeps up with them."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: RollupUnwatched
        expr: "time() - lignum_rollup_read_time_seconds > 600"
        labels:
          severity: warning
        annotations:
          summary: "The program has not read the rollup's state for ten minutes, so alarms may be missing."
          description: "Check its L1 provider. The log says what fails."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: RollupReverted
        expr: "delta(lignum_rollup_reverts_total[1h]) > 0"
        labels:
          severity: warning
        annotations:
          summary: "L1 has reverted the rollup's unsettled checkpoints within the last hour."
          description: "The clock starts again with the next checkpoint. Find out why no prover settled."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: ProvingLate
        expr: "prover_proven_block < prover_head_block offset 3h or (prover_proven_block < prover_head_block offset 30m and prover_proven_block == prover_proven_block offset 30m)"
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Blocks have waited for half an hour in which none was proven, or one has waited for three hours."
          description: "The provers together are too slow, or the price is below their cost. `lignum jobs list` shows what this node's hosts do."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: SettlingLate
        expr: "prover_settled_block < prover_head_block offset 6h"
        for: 10m
        labels:
          severity: blocking
        annotations:
          summary: "A block has not been settled within six hours of reaching the node. L1 reverts blocks that are not settled in time."
          description: "The node's page says what the settler waits for: proofs, checkpoints, or cheaper gas."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: ProvingWasted
        expr: "sum without (kind, outcome) (rate(prover_proving_seconds_total{outcome!=\"made\"}[6h])) > 0.3 * sum without (kind, outcome) (rate(prover_proving_seconds_total[6h]))"
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "More than 30 % of the time spent on proofs was wasted."
          description: "If proofs failed, the log says why. If they were stopped, other provers were faster: see whether this node has peers and a right clock."
          runbook_url: "http://{{ $labels.instance }}/"
      - alert: LignumAlone
        expr: "sum without (direction) (lignum_peers) == 0 and lignum_registered_provers > 1"
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "No other prover is connected, although others are registered."
          description: "Check `gossip.bootstrap` and the firewall. Alone, the node proves what others prove, too."
          runbook_url: "http://{{ $labels.instance }}/"
