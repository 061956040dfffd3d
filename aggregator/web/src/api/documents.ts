// The JSON types of the aggregator's API. `npm run types` generates schemas.ts from openapi.yaml.
import type { NetworkJSON as NetworkFile } from '../../verifier/index.ts';
import type * as api from './schemas.ts';

export type {
  Account, Balance, ChainHead, Condition, DemoAccount, DemoAttempt, DemoNewAccount, DemoTakeBack, Error as ErrorBody, Head, InvoiceEntry, InvoiceStatus, Payment,
  Payments as PaymentPage, Peer, Prepared, Reject, Stage, StageEvidence, Submitted, TimelineEvent, Topic, ValidatorHead, Vote, Waiting as WaitingFor,
} from './schemas.ts';

/** The network file, with this aggregator's identity. peer_id is empty on a page without an aggregator. */
export type NetworkJSON = NetworkFile & Pick<api.Network, 'digest' | 'demo' | 'role' | 'peer_id'>;

/** Makes all fields except K optional. A tab's own peer describes a committee with fewer fields than an aggregator does. */
type Only<T, K extends keyof T> = Pick<T, K> & Partial<T>;

export type Member = Only<Omit<api.Member, 'addresses'>, 'index' | 'name' | 'key' | 'weight'> & { addresses: readonly string[] };
export type Committee = Only<Omit<api.Committee, 'members'>, 'id' | 'epoch' | 'threshold' | 'total'> & { members: Member[] };
