// The rollup's prover: it speaks command protocol 2 (docs/rollup/prover-protocol.md) and answers one request
// after another. Its arguments name the rules that it follows.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"os"
)

type request struct {
	ID        int
	Request   string
	Statement statement
	Witness   witness
	Parts     []part
	Ancestry  []header
	Proof     string
	Output    string
}

type answer map[string]any

func main() {
	log.SetFlags(0)
	rules, err := parseRules(os.Args[1:])
	if err != nil {
		log.Fatal(err)
	}
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := input.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatalf("cannot read a request: %v", err)
		}
		// A request to cancel needs no answer of its own: the ordinary one was sent before.
		if r.Request == "cancel" {
			continue
		}
		if err := output.Encode(r.answer(rules)); err != nil {
			log.Fatalf("cannot answer: %v", err)
		}
	}
}

func (r request) answer(rules chainRules) answer {
	switch r.Request {
	case "start":
		return answer{"ready": true}
	case "prove":
		return r.result("done", r.write(prove(rules, r.Statement, r.Witness)))
	case "encode":
		return r.result("done", r.write(encode(r.Parts, r.Ancestry)))
	case "verify":
		_, err := verify(part{r.Statement, r.Proof})
		return r.result("valid", err)
	}
	return answer{"id": r.ID, "failed": fmt.Sprintf("there is no request %q", r.Request)}
}

func (r request) write(proof []byte, err error) error {
	if err != nil {
		return err
	}
	return os.WriteFile(r.Output, proof, 0o600)
}

// result tells a fault of the disk, after which the node tries again, from a refusal, which is final.
func (r request) result(success string, err error) answer {
	var disk *fs.PathError
	var lack incomplete
	switch {
	case err == nil:
		return answer{"id": r.ID, success: true}
	case errors.As(err, &lack) && r.Witness.Parts != "":
		return answer{"id": r.ID, "missing": lack.hashes}
	case errors.As(err, &disk):
		return answer{"id": r.ID, "failed": err.Error()}
	}
	return answer{"id": r.ID, "invalid": err.Error()}
}
