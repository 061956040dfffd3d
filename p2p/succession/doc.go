// Package succession tracks the committees that succeed those in the network file. Peers exchange proposals, the
// proposal that the operators have chosen and, once the new epoch has started, the signatures of a quorum of the
// previous committee, which prove the change to any peer. The rules are in docs/spec.md, section 4.8.
package succession
