package fastpay

import "testing"

func TestCachedSignatureAppliesOnlyToTheSameVote(t *testing.T) {
	n := newNetwork4(t)
	v, good := NewVerifier(n.Rules, nil), n.batch(t, n.c, 1, ids(4)...).Certificate(0)
	for _, change := range []func(*certificateBody){
		func(b *certificateBody) { b.Signer++ },
		func(b *certificateBody) { b.Count-- }, // the path leads to the same root
		func(b *certificateBody) { b.Index++ },
		func(b *certificateBody) { b.Signature[0]++ },
	} {
		_, err := v.ParseCertificate(n.c.ID(), good.id, good.Encode())
		noError(t, err)
		body := good.body
		change(&body)
		_, err = v.ParseCertificate(n.c.ID(), good.id, body.appendTo(nil))
		refused(t, err, InvalidFormat, "does not verify")
	}
}
