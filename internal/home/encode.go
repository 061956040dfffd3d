package home

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
	"github.com/pelletier/go-toml/v2"
)

// tableRoles lists the tables that only some roles use.
var tableRoles = map[string][]p2p.Role{
	"validator":   {p2p.RoleValidator},
	"client":      {p2p.RoleClient},
	"accept":      {p2p.RoleClient},
	"self_settle": {p2p.RoleClient},
	"delivery":    {p2p.RoleClient},
	"api":         {p2p.RoleClient},
	"aggregator":  {p2p.RoleAggregator},
	"keystore":    {p2p.RoleValidator, p2p.RoleClient},
}

// uses reports whether the config's role uses a table.
func (c *Config) uses(table string) bool {
	roles, restricted := tableRoles[table]
	return !restricted || slices.Contains(roles, c.Node.Role)
}

// CheckUse returns an error if key is unknown or unused by the config's role. Such a key is not written to the file.
func (c *Config) CheckUse(key string) error {
	if _, err := c.field(key); err != nil {
		return err
	}
	table, _, _ := strings.Cut(key, ".")
	if !c.uses(table) {
		return cmp.Or(c.Node.check(), fmt.Errorf("%s has no effect here: this peer's role is %s", key, c.Node.Role))
	}
	return nil
}

// encode returns the tables that the role uses as TOML, with a description and the default above each key.
func (c *Config) encode() ([]byte, error) {
	var file bytes.Buffer
	file.WriteString("# Settings of this peer. Flags override ALLEGRO_… environment variables, which override this file.\n" +
		"# `allegro config show --origin` shows the source of each value.\n")
	defaults := DefaultConfig(c.Node.Role)
	tables, defaultTables := reflect.ValueOf(*c), reflect.ValueOf(defaults)
	for i := range tables.NumField() {
		field := tables.Type().Field(i)
		name := strict.KeyOf(field)
		if !c.uses(name) {
			continue
		}
		if rules, list := tables.Field(i).Interface().([]Accept); list {
			if err := encodeAccept(&file, field.Tag.Get("comment"), rules); err != nil {
				return nil, fmt.Errorf("encoding config: %s: %w", name, err)
			}
			continue
		}
		fmt.Fprintf(&file, "\n# %s\n[%s]\n", field.Tag.Get("comment"), name)
		if err := encodeTable(&file, tables.Field(i), defaultTables.Field(i)); err != nil {
			return nil, fmt.Errorf("encoding config: %s: %w", name, err)
		}
	}
	return file.Bytes(), nil
}

// encodeTable writes the keys of a table with their comments.
func encodeTable(file *bytes.Buffer, table, defaults reflect.Value) error {
	for i := range table.NumField() {
		field := table.Type().Field(i)
		key := strict.KeyOf(field)
		normal, err := toml.Marshal(map[string]any{key: defaults.Field(i).Interface()})
		if err != nil {
			return err
		}
		fmt.Fprintf(file, "# %s\n", field.Tag.Get("comment"))
		if _, value, _ := strings.Cut(string(normal), " = "); key != "role" { // the role has no default; it selects the other defaults
			file.WriteString("# Default: " + value)
		}
		e := toml.NewEncoder(file)
		e.SetArraysMultiline(true)
		if err := e.Encode(map[string]any{key: table.Field(i).Interface()}); err != nil {
			return err
		}
	}
	return nil
}
