/** The amounts and chain times in an error's message. It has the shape of the HTTP API's ErrorFields. */
export interface Fields {
  /** The message, with {name} in place of each amount and time. */
  template: string;
  /** In token units. */
  amounts?: Record<string, string | bigint>;
  /** In Unix seconds. */
  times?: Record<string, number | bigint>;
}

/** Fills in a template, using the given functions to format amounts and times. */
export function render({ template, amounts = {}, times = {} }: Fields, amount: (units: bigint) => string, time: (seconds: bigint) => string): string {
  let text = template;
  for (const [name, units] of Object.entries(amounts)) text = text.replaceAll(`{${name}}`, () => amount(BigInt(units)));
  for (const [name, seconds] of Object.entries(times)) text = text.replaceAll(`{${name}}`, () => time(BigInt(seconds)));
  return text;
}

/** An error whose amounts and times can be read from its fields, without parsing the message. */
export class FieldError extends Error {
  readonly fields: Fields | undefined;

  constructor(detail: string | Fields, prefix = '') {
    super(prefix + (typeof detail === 'string' ? detail : render(detail, (units) => `${units} units`, (seconds) => `chain time ${seconds}`)));
    this.fields = typeof detail === 'string' ? undefined : detail;
  }
}
