package contacts_test

import (
	"fmt"

	"github.com/allegro-p2p/allegro/client/contacts"
)

// Two similar names must be typed exactly.
func Example() {
	book, err := contacts.Parse([]byte(`
bob = "0x099D0D53D3614b679fa6F66A3188846A999dAd7E"
Bob = "0xa1f30c5e401c2e48ad6022eB617d8e43eD0AD5bc"
"Zoë" = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"
`))
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, typed := range []string{"Bob", "zoë", "BOB"} {
		fmt.Println(book.Resolve(typed))
	}
	// Output:
	// 0xa1f30c5e401c2e48ad6022eB617d8e43eD0AD5bc <nil>
	// 0x70997970C51812dc3A010C7d01b50e0d17dc79C8 <nil>
	// 0x0000000000000000000000000000000000000000 "BOB" matches several names in contacts.toml: "Bob" is 0xa1f30c5e401c2e48ad6022eB617d8e43eD0AD5bc, "bob" is 0x099D0D53D3614b679fa6F66A3188846A999dAd7E: spell it exactly like one of them
}
