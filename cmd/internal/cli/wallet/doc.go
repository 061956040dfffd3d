// Package wallet implements the commands that pay and receive: pay, request, orders, invoices, balance, account and qc.
package wallet
