// Package top implements the terminal view of allegro top.
package top
