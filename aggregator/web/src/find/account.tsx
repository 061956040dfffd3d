// One account: what it has, what the visitor calls it, and its payments.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { useAnswer } from '../api/answer.ts';
import * as api from '../api/client.ts';
import type { Paging } from '../route.ts';
import { Card, Fact, Facts, Hash, Loading, Money, Name, Title } from '../shell/parts.tsx';
import { watch } from '../state/balances.ts';
import { giveName, localNames, MAX_NAME } from '../state/names.ts';
import { accounts, link } from '../state/store.ts';
import { List, useListing } from './list.tsx';

export function Account({ address, paging }: { address: string; paging: Paging }) {
  const { value, problem } = useAnswer(address, () => api.account(address));
  useEffect(() => watch(address), [address]);
  const listing = useListing({ address }, paging);
  const balances = (accounts.value.get(address) ?? value)?.balances;
  return (
    <>
      <Title>Account <Name address={address} /></Title>
      <p class="lead"><Hash value={address} label="address" full /></p>
      {!balances && problem === null ? <Loading /> : (
        <>
          <div class="columns">
            <div>
              {balances?.map((b) => (
                <Card key={b.asset} title={`Balance in ${b.symbol}`} aside={<span class="count">as of block {b.height}</span>}>
                  <Facts>
                    <Fact name="Can spend"><Money units={BigInt(b.spendable)} asset={b.asset} />{b.exiting && ' (an exit from the vault is pending)'}</Fact>
                    {(b.spendable_in_all ?? b.spendable) !== b.spendable && <Fact name="In several payments"><Money units={BigInt(b.spendable_in_all)} asset={b.asset} /></Fact>}
                    <Fact name={b.outside === undefined ? 'On the chain' : 'In the vault'}><Money units={BigInt(b.confirmed)} asset={b.asset} /></Fact>
                    <Fact name="Certified, coming in"><Money units={BigInt(b.certified_in)} asset={b.asset} /></Fact>
                    <Fact name="Certified, going out"><Money units={BigInt(b.certified_out)} asset={b.asset} /></Fact>
                    {b.outside !== undefined && <Fact name="Outside the vault"><Money units={BigInt(b.outside)} asset={b.asset} /></Fact>}
                    {b.fee !== undefined && <Fact name="Fee per payment"><Money units={BigInt(b.fee)} asset={b.asset} /> to <Money units={BigInt(b.fee) + BigInt(b.surcharge ?? 0)} asset={b.asset} /></Fact>}
                  </Facts>
                </Card>
              )) ?? <Card title="Balance"><p class="empty">{link.value === 'none' ? 'This page has no aggregator to ask for balances.' : problem}</p></Card>}
            </div>
            <Naming address={address} />
          </div>
          <List title="Payments" none="The aggregator has no payments to or from this account." listing={listing} />
        </>
      )}
    </>
  );
}

function Naming({ address }: { address: string }) {
  const name = useSignal(localNames.value.get(address) ?? '');
  const said = useSignal('Only this browser knows the name.');
  const save = (event: Event) => {
    event.preventDefault();
    const lasts = giveName(address, name.value);
    said.value = !localNames.value.has(address) ? 'The name was removed.' : lasts ? 'Saved in this browser.' : 'Saved until you close the page, because this browser blocks site data.';
  };
  return (
    <Card title="Name">
      <form class="form inline" onSubmit={save}>
        <label>Your name for this account<input value={name.value} maxLength={MAX_NAME} autocomplete="off" onInput={(e) => { name.value = e.currentTarget.value; }} /></label>
        <button type="submit">Save</button>
      </form>
      <p class="hint" role="status">{said.value}</p>
    </Card>
  );
}
