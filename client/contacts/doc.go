// Package contacts implements a user's address book, which is a file with lines like this:
//
//	bob = "0xa1f30c5e401c2e48ad6022eB617d8e43eD0AD5bc"
//
// A name resolves to at most one account. Input that matches two entries is refused.
package contacts
