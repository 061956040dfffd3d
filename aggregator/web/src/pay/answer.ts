// Explains why a browser wallet's answer is not a signed payment.
import { signatureKind } from '../../verifier/canonical.ts';
import { encode, type Hex, type Raw, sponsoredForm, toHex, transferOf } from '../../verifier/index.ts';
import { acceptSigned, type Checked, fieldsOf, readSigned } from './signing.ts';
import { UnableWallet, WalletError } from './wallet.ts';

/** The number of a transaction's fields up to valid_after. The later ones differ between its forms. */
const PAYMENT_FIELDS = 10;
const FEE_PAYER_FIELD = 11;

/** Is like {@link acceptSigned}, but throws a WalletError, which is an UnableWallet if another attempt would fail too. */
export function acceptAnswer(checked: Checked, answer: string): Hex {
  try {
    return acceptSigned(checked, answer);
  } catch (cause) {
    throw inability(checked, answer)
      ?? new WalletError(`The wallet’s signature is not valid for this payment. Check that it uses the right account (${cause instanceof Error ? cause.message : cause}).`, false);
  }
}

function inability(checked: Checked, answer: string): UnableWallet | null {
  let signed: ReturnType<typeof readSigned>;
  try {
    signed = readSigned(checked, answer);
  } catch (cause) {
    return new UnableWallet(`The wallet returned a malformed transaction: ${cause instanceof Error ? cause.message : cause}.`, 'it does not support this kind of payment');
  }
  const kind = signatureKind(signed.signature);
  if (kind === 'access key') {
    return new UnableWallet('Validators require the account’s own key, because an access key can be revoked before the payment settles.', 'it signs with an access key');
  }
  if (kind === 'unknown') {
    return new UnableWallet(`The wallet returned an unknown kind of signature of ${signed.signature.length} bytes.`, 'its account has no single key, as with a smart contract account');
  }
  if (signed.fields === null || isPayment(checked, signed.fields)) return null;
  return new UnableWallet('The wallet signed a transaction that is not this payment.', 'it changes the payment before signing it');
}

/** Reports whether a transaction's fields are those of the checked payment, with the gas left to a sponsor. */
function isPayment({ envelope, network }: Checked, fields: Raw[]): boolean {
  const wanted = fieldsOf(sponsoredForm(transferOf(envelope, network.committeeOf(envelope.committeeId))));
  const sponsored = fields[FEE_PAYER_FIELD]?.bytes[0] !== 0x80;
  return sponsored && toHex(encode(fields.slice(0, PAYMENT_FIELDS))) === toHex(encode(wanted.slice(0, PAYMENT_FIELDS)));
}
