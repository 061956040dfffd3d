// Package share hands the QCs of a payee's incoming payments to the validators, which may be unable to assemble them: a
// dishonest validator can send the deciding vote to the payee alone.
package share
