// Reading a sequence ahead of its consumer.

/**
 * Yields the items of a source in order, and passes each one to preview up to count items earlier. An error of the source
 * is thrown after the items that precede it. The caller must end a source that can block.
 * @internal
 */
export async function* readAhead<T>(source: AsyncGenerator<T> | Iterator<T>, count: number, preview: (item: T) => void): AsyncGenerator<T> {
  const read = (): Promise<IteratorResult<T>> => {
    const next = Promise.resolve(source.next());
    // An error of the source is thrown below. If preview fails on a malformed item, the consumer does too in its turn.
    next.then(({ done, value }) => done || preview(value)).catch(() => {});
    return next;
  };
  const window = Array.from({ length: count }, read);
  for (let next = await window.shift(); next && !next.done; next = await window.shift()) {
    window.push(read());
    yield next.value;
  }
}
