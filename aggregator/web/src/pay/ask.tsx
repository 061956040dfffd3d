// Ask to be paid: a payment request for an account, as a URI, a link and a QR code.
import { useSignal } from '@preact/signals';
import { parseTokens } from '../format.ts';
import { Card, Fact, Facts, Hash, Money, Name, Notice } from '../shell/parts.tsx';
import type { NetworkJSON } from '../api/documents.ts';
import { committee, network } from '../state/store.ts';
import { networkTime } from '../state/time.ts';
import { requestLink } from '../request/link.ts';
import { choosePeers } from '../request/peers.ts';
import { QRPicture } from '../request/picture.tsx';
import { untilText } from '../request/refusal.ts';
import { noteFault, requestFault, requestURI, type PaymentRequest } from '../request/request.ts';
import { checksummed } from '../checksum.ts';
import { WhichAmount } from './amount.tsx';

/** Seconds for which a request may be good; 0 for ever. */
const LIVES = [[600, '10 minutes'], [3600, '1 hour'], [86_400, '1 day'], [0, 'any length of time']] as const;

/** Multiaddrs of the members in office. */
function addressesInOffice(file: NetworkJSON): string[] {
  const members = committee.value?.members ?? [];
  const listed = file.committee.flatMap((c) => c.member).filter((m) => members.some(({ key }) => key === m.key.toLowerCase()));
  return [...listed, ...members].flatMap((m) => m.addresses ?? []);
}

interface Made {
  request: PaymentRequest;
  /** Unix seconds. */
  at: number;
}

export function Ask({ payee }: { payee: string }) {
  const amount = useSignal('10.00');
  const asset = useSignal('');
  const note = useSignal('');
  const life = useSignal<number>(LIVES[0][0]);
  const made = useSignal<Made | null>(null);
  const file = network.value;
  if (!file) return null;
  const token = file.asset.find((a) => asset.value === '' || a.address === asset.value);
  const units = token ? parseTokens(amount.value, Number(token.decimals)) : 'The network lists no token.';
  const wrong = typeof units === 'string' ? units : token && units < BigInt(token.min_amount) ? 'That is below the network’s minimum amount.' : noteFault(note.value);
  const submit = (event: Event) => {
    event.preventDefault();
    if (wrong !== null || !token || typeof units === 'string' || !file.digest) return;
    const at = Math.floor(networkTime() / 1000);
    const request: PaymentRequest = {
      network: file.digest, payee: checksummed(payee), asset: checksummed(token.address), amount: units, note: note.value,
      expires: life.value === 0 ? 0n : BigInt(at + life.value),
      peers: choosePeers(addressesInOffice(file)),
    };
    made.value = requestFault(request) === null ? { request, at } : null;
  };
  return (
    <Card title="Request a payment">
      <form onSubmit={submit} class="form">
        <p class="hint">The money goes to <Name address={payee} />. This page keeps no list of your requests; a shop’s own peer does.</p>
        <label>How much
          <span class="amount"><input value={amount.value} onInput={(e) => { amount.value = e.currentTarget.value; }} inputMode="decimal" autocomplete="off" />
            {file.asset.length > 1 ? (
              <select aria-label="Token of the request" value={token?.address ?? ''} onChange={(e) => { asset.value = e.currentTarget.value; }}>
                {file.asset.map((a) => <option key={a.address} value={a.address}>{a.symbol}</option>)}
              </select>
            ) : <span class="unit">{token?.symbol}</span>}
          </span>
        </label>
        <WhichAmount amount={amount} />
        <label>Note, such as an invoice number
          <input value={note.value} onInput={(e) => { note.value = e.currentTarget.value; }} autocomplete="off" />
        </label>
        <label>Good for
          <select value={life.value} onChange={(e) => { life.value = Number(e.currentTarget.value); }}>
            {LIVES.map(([seconds, text]) => <option key={seconds} value={seconds}>{text}</option>)}
          </select>
        </label>
        <button type="submit" disabled={wrong !== null}>Show the request</button>
        {wrong !== null && <p class="hint">{wrong}</p>}
      </form>
      {made.value && <Shown {...made.value} />}
    </Card>
  );
}

/** A request to be paid from another device. */
function Shown({ request, at }: Made) {
  const uri = requestURI(request);
  const link = HAS_AGGREGATOR ? requestLink(location.href, request, at) : null;
  return (
    <Notice title="Let the payer scan this, or copy it.">
      <QRPicture text={link ?? uri} />
      <Facts>
        <Fact name="Amount"><Money units={request.amount} asset={request.asset} /></Fact>
        <Fact name="To"><Name address={request.payee} /></Fact>
        <Fact name="Expires">{request.expires === 0n ? 'never' : untilText(request)}</Fact>
        {HAS_AGGREGATOR && link && <Fact name="Link"><a href={link}>Open its page</a> <Hash value={link} label="link" /></Fact>}
        <Fact name="URI"><span data-testid="request-uri"><Hash value={uri} label="payment request" full /></span></Fact>
      </Facts>
    </Notice>
  );
}
