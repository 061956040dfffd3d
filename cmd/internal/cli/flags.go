package cli

// AssetFlag returns the flag --asset.
func AssetFlag() Flag {
	return &StringFlag{Name: "asset", Usage: "`ASSET`, as a symbol or an address", DefaultText: "the network's first asset"}
}

// NetworkFlag returns the flag --network.
func NetworkFlag() Flag {
	return &StringFlag{Name: "network", Usage: "network `FILE`", Value: "network.toml", Sources: EnvVars("ALLEGRO_NETWORK")}
}

// NewFileFlag returns the flag --out for a command that calls [OutFile] and [WriteNew].
func NewFileFlag() Flag {
	return &StringFlag{Name: "out", Usage: "output `FILE`, which must not exist"}
}

// AccountPasswordFlag returns the flag --password-file for a command that calls [AccountPassword].
func AccountPasswordFlag() Flag {
	return PasswordFileFlag("`FILE` with the password of the home's accounts (default: keystore.password_file, or a prompt)")
}
