/** Keeps what a wallet has signed. Names are 64 hex digits. A database table with a unique column can be one. */
export interface Journal {
  get(name: string): Promise<string | undefined>;
  /** Stores a text unless the name has one, in one atomic step. It returns what the name has then, once that would survive a crash. */
  add(name: string, text: string): Promise<string>;
}

/** A journal whose entries can be removed. fileJournal and browserJournal return one. */
export interface PrunableJournal extends Journal {
  /** Yields the names of all entries. It may repeat or omit those that change meanwhile. */
  names(): AsyncIterable<string>;
  /** Replaces the text of a name in one atomic step: the name is never without a text, even after a crash. */
  replace(name: string, text: string): Promise<void>;
  /** Removes an entry, if it exists. */
  delete(name: string): Promise<void>;
}

/** @internal */
export function isPrunable(journal: Partial<PrunableJournal> | undefined): journal is PrunableJournal {
  return [journal?.get, journal?.add, journal?.names, journal?.replace, journal?.delete].every((method) => typeof method === 'function');
}

const STORE = 'journal';

/** A journal in IndexedDB, which all tabs of a site share. */
export function browserJournal(database = 'allegro-wallet'): Journal {
  /** Returns the result of a request once its transaction is complete. */
  async function transact<T>(mode: IDBTransactionMode, begin: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
    const db = await new Promise<IDBDatabase>((resolve, reject) => {
      const opening = indexedDB.open(database, 1);
      opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
      opening.onsuccess = () => resolve(opening.result);
      opening.onerror = () => reject(opening.error);
    });
    return new Promise<T>((resolve, reject) => {
      const transaction = db.transaction(STORE, mode, { durability: 'strict' });
      const request = begin(transaction.objectStore(STORE));
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () => reject(transaction.error);
    }).finally(() => db.close());
  }
  const journal: PrunableJournal = {
    get: (name) => transact<string | undefined>('readonly', (store) => store.get(name)),
    async add(name, text) {
      const kept = await transact<string | undefined>('readwrite', (store) => {
        const reading = store.get(name);
        reading.onsuccess = () => {
          if (reading.result === undefined) store.add(text, name);
        };
        return reading;
      });
      return kept ?? text;
    },
    async *names() {
      yield* (await transact('readonly', (store) => store.getAllKeys())).map(String);
    },
    async replace(name, text) {
      await transact('readwrite', (store) => store.put(text, name));
    },
    delete: (name) => transact('readwrite', (store) => store.delete(name)),
  };
  return journal;
}
