package home

import (
	"encoding"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/netfile/strict"
)

// Origins of a setting. An overridden setting has the name of the variable or flag as its origin.
const (
	OriginDefault = "default"
	OriginFile    = "config.toml"
)

// Setting is a config key with its value as text and the value's source.
type Setting struct {
	Key    string // dotted, such as p2p.listen
	Value  string // lists are comma-separated; the zero address is empty
	Origin string // OriginDefault, OriginFile, or the variable or flag
}

// EnvName returns the environment variable for a key, such as ALLEGRO_P2P_LISTEN for p2p.listen.
func EnvName(key string) string {
	return "ALLEGRO_" + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
}

// Keys returns all config keys in file order.
func Keys() []string {
	var keys []string
	eachField(&Config{}, func(key string, _ reflect.Value) { keys = append(keys, key) })
	return keys
}

// Get returns a key's value as text. For an unknown key, the error suggests the closest one.
func (c *Config) Get(key string) (string, error) {
	v, err := c.field(key)
	if err != nil {
		return "", err
	}
	return textOf(v), nil
}

// Set parses text and assigns it to key. It checks the value's type, but does not validate the config.
func (c *Config) Set(key, text string) error {
	v, err := c.field(key)
	if err != nil {
		return err
	}
	if err := setText(v, text); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

func (c *Config) field(key string) (found reflect.Value, err error) {
	eachField(c, func(k string, v reflect.Value) {
		if k == key {
			found = v
		}
	})
	if !found.IsValid() {
		if table, _, _ := strings.Cut(key, "."); table == "accept" {
			return found, errors.New("accept is a list of rules under [[accept]]: edit config.toml")
		}
		var keys []string
		for _, k := range Keys() {
			if strings.HasPrefix(k, key+".") {
				keys = append(keys, k)
			}
		}
		if len(keys) > 0 {
			return found, fmt.Errorf("%s is a table: specify one of its keys %s", key, strings.Join(keys, ", "))
		}
		return found, strict.UnknownKey(c, strings.Split(key, "."))
	}
	return found, nil
}

// eachField calls visit for every config key, except those in arrays of tables.
func eachField(c *Config, visit func(key string, v reflect.Value)) {
	tables := reflect.ValueOf(c).Elem()
	for i := range tables.NumField() {
		table := tables.Field(i)
		if table.Kind() != reflect.Struct {
			continue // an array of tables has no dotted keys
		}
		for j := range table.NumField() {
			visit(strict.KeyOf(tables.Type().Field(i))+"."+strict.KeyOf(table.Type().Field(j)), table.Field(j))
		}
	}
}

// textOf formats a value.
func textOf(v reflect.Value) string {
	switch value := v.Interface().(type) {
	case []string:
		return strings.Join(value, ",")
	case netfile.Address:
		if value == (netfile.Address{}) { // no account
			return ""
		}
	}
	return fmt.Sprint(v.Interface())
}

// setText parses text into v.
func setText(v reflect.Value, text string) error {
	if _, address := v.Interface().(netfile.Address); address && text == "" {
		v.SetZero()
		return nil
	}
	if u, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
		return u.UnmarshalText([]byte(text))
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(text)
	case reflect.Bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return fmt.Errorf("%q is neither true nor false", text)
		}
		v.SetBool(b)
	case reflect.Int:
		n, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("%q is not an integer", text)
		}
		v.SetInt(int64(n))
	case reflect.Slice:
		list := []string{}
		for _, item := range strings.Split(text, ",") {
			if item = strings.TrimSpace(item); item != "" {
				list = append(list, item)
			}
		}
		v.Set(reflect.ValueOf(list))
	default:
		panic(fmt.Sprintf("home: config has a field of kind %s", v.Kind()))
	}
	return nil
}

// Settings returns every key that the peer's role uses, with its value and origin. Each [[accept]] rule is one setting.
func (h *Home) Settings() []Setting {
	var out []Setting
	eachField(&h.config, func(key string, v reflect.Value) {
		if table, _, _ := strings.Cut(key, "."); !h.config.uses(table) {
			return
		}
		origin := h.origin[key]
		if origin == "" {
			origin = OriginDefault
		}
		out = append(out, Setting{key, textOf(v), origin})
	})
	for i, a := range h.config.Accept {
		out = append(out, Setting{fmt.Sprintf("accept.%d", i+1), a.text(), OriginFile})
	}
	return out
}

// Override sets a key for this process only. origin names the flag or variable that supplied the value.
func (h *Home) Override(key, text, origin string) error {
	if err := h.config.Set(key, text); err != nil {
		return fmt.Errorf("%s: %w", origin, err)
	}
	h.origin[key] = origin
	return nil
}

// The environment variables of go-log, the logger of libp2p. They override log.level and log.format in the file, and
// are overridden by the ALLEGRO_ variables. An empty value is ignored.
const (
	GoLogLevel  = "GOLOG_LOG_LEVEL"
	GoLogFormat = "GOLOG_LOG_FMT"
)

// goLogFormats maps go-log's formats to values of log.format. Text logs are never coloured.
var goLogFormats = map[string]string{"json": LogJSON, "nocolor": LogText, "color": LogText}

// applyGoLog applies go-log's environment variables.
func (h *Home) applyGoLog(lookup func(string) (string, bool)) error {
	if level, _ := lookup(GoLogLevel); level != "" {
		if _, _, err := (Log{Level: level}).Levels(); err != nil {
			return fmt.Errorf("%s: %w", GoLogLevel, err)
		}
		if err := h.Override("log.level", level, GoLogLevel); err != nil {
			return err
		}
	}
	if name, _ := lookup(GoLogFormat); name != "" {
		format, known := goLogFormats[name]
		if !known {
			return fmt.Errorf("%s is %q: must be json, nocolor or color", GoLogFormat, name)
		}
		return h.Override("log.format", format, GoLogFormat)
	}
	return nil
}

// applyEnv applies all overrides from the environment.
func (h *Home) applyEnv(lookup func(string) (string, bool)) error {
	if err := h.applyGoLog(lookup); err != nil {
		return err
	}
	for _, key := range Keys() {
		if text, set := lookup(EnvName(key)); set {
			if err := h.Override(key, text, EnvName(key)); err != nil {
				return err
			}
		}
	}
	return nil
}

// Redacted returns the setting with only the scheme and host of each URL of another service. Providers put access tokens
// into every other part.
func (s Setting) Redacted() Setting {
	table, _, _ := strings.Cut(s.Key, ".")
	if table == "client" || !strings.Contains(s.Value, "://") { // a shop's URLs are public
		return s
	}
	values := strings.Split(s.Value, ",")
	for i, text := range values {
		switch u, err := url.Parse(text); {
		case err != nil || u.Host == "":
			values[i] = "REDACTED"
		case u.User != nil || len(u.Path) > 1 || u.RawQuery != "" || u.Fragment != "":
			values[i] = u.Scheme + "://" + u.Host + "/REDACTED"
		}
	}
	s.Value = strings.Join(values, ",")
	return s
}
