package strict

import (
	"fmt"
	"reflect"
	"strings"
)

// unknownKey returns the error for a key that root does not have. It suggests the most similar key, or else lists all
// keys of the table. If dotted is set, the suggestion always includes its table.
func unknownKey(root reflect.Type, path []string, dotted bool) error {
	table, at := root, 0
	for ; at < len(path)-1; at++ {
		field, ok := fieldOf(table, path[at])
		if !ok || element(field).Kind() != reflect.Struct {
			break
		}
		table = element(field)
	}
	key, parent := strings.Join(path[:at+1], "."), strings.Join(path[:at], ".")
	if nearTable, near := nearest(root, path[at], parent); near != "" {
		if dotted || nearTable != parent {
			near = strings.TrimPrefix(nearTable+"."+near, ".")
		}
		return fmt.Errorf("key %s is unknown: did you mean %s?", key, near)
	}
	return fmt.Errorf("key %s is unknown: the valid keys are %s", key, strings.Join(names(table), ", "))
}

// maxEdits returns the largest edit distance at which a word of the given length counts as a typo.
func maxEdits(length int) int { return length/3 + 1 }

// nearest returns the key that is most similar to name and its table, or "" if none is similar. parent is the table in
// which name was found.
func nearest(root reflect.Type, name, parent string) (bestTable, best string) {
	bestCost := maxEdits(len(name)) + 1
	walk(root, "", func(table, key string) {
		cost := distance(strings.ToLower(name), key)
		if table != parent {
			cost++ // a typo is more likely than the wrong table
		}
		if cost < bestCost {
			bestTable, best, bestCost = table, key, cost
		}
	})
	return bestTable, best
}

// Nearest returns the element of names that is most similar to name, or "" if none is similar.
func Nearest(name string, names []string) string {
	best, bestCost := "", maxEdits(len(name))+1
	for _, n := range names {
		if cost := distance(strings.ToLower(name), strings.ToLower(n)); cost < bestCost {
			best, bestCost = n, cost
		}
	}
	return best
}

// walk calls visit for every key of the format, with its table.
func walk(t reflect.Type, table string, visit func(table, key string)) {
	for i := range t.NumField() {
		key := KeyOf(t.Field(i))
		visit(table, key)
		if inner := element(t.Field(i).Type); inner.Kind() == reflect.Struct {
			walk(inner, strings.TrimPrefix(table+"."+key, "."), visit)
		}
	}
}

// typeOf returns the type of the key at a path.
func typeOf(root reflect.Type, path []string) (reflect.Type, bool) {
	t := root
	for _, name := range path {
		field, ok := fieldOf(element(t), name)
		if !ok {
			return nil, false
		}
		t = field
	}
	return t, len(path) > 0
}

// fieldOf returns the type of a table's key. Like the decoder, it ignores case.
func fieldOf(table reflect.Type, name string) (reflect.Type, bool) {
	if table.Kind() != reflect.Struct {
		return nil, false
	}
	for i := range table.NumField() {
		if f := table.Field(i); strings.EqualFold(KeyOf(f), name) {
			return f.Type, true
		}
	}
	return nil, false
}

// element returns the element type of a slice, and otherwise t itself.
func element(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Slice {
		return t.Elem()
	}
	return t
}

// names returns the keys of a table in declaration order.
func names(table reflect.Type) []string {
	var keys []string
	for i := range table.NumField() {
		keys = append(keys, KeyOf(table.Field(i)))
	}
	return keys
}

// KeyOf returns the TOML key of a field.
func KeyOf(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("toml"), ",")
	return name
}

// distance returns the Levenshtein distance between two keys.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
