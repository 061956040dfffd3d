// The method allegro/charge of the Machine Payments Protocol. Only this entry point imports mppx.
export { ChargeClient, type ChargeClientOptions, OverBudget, PriceTooHigh } from './charge/client.ts';
export { Unsettled } from './charge/claims.ts';
export { type ChargeServerOptions, chargeServer } from './charge/server.ts';
