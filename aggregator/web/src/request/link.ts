// The page of a payment request (docs/formats.md, "Payment request").
import { requestURI, type PaymentRequest } from './request.ts';

/** The link to a request on the aggregator's page at an address. What is paid from since on, in Unix seconds, counts for it. */
export function requestLink(page: string, r: PaymentRequest, since: number): string {
  const uri = requestURI(r);
  return `${new URL('.', page).href}?len=${uri.length}#/request/${since}/${uri}`;
}
