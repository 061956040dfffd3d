// Package dev implements the commands for development: demo, testnet, devchain, bench and tempo.
package dev
