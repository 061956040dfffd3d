/** Keeps what a wallet has signed. Names are 64 hex digits. A database table with a unique column can be one. */
export interface Journal {
  get(name: string): Promise<string | undefined>;
  /** Stores a text unless the name has one, in one atomic step. It returns what the name has then, once that would survive a crash. */
  add(name: string, text: string): Promise<string>;
}

const STORE = 'journal';

/** A journal in IndexedDB, which all tabs of a site share. */
export function browserJournal(database = 'allegro-wallet'): Journal {
  async function access<T extends string | undefined>(name: string, text: T): Promise<string | T> {
    const db = await new Promise<IDBDatabase>((resolve, reject) => {
      const opening = indexedDB.open(database, 1);
      opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
      opening.onsuccess = () => resolve(opening.result);
      opening.onerror = () => reject(opening.error);
    });
    return new Promise<string | T>((resolve, reject) => {
      const transaction = db.transaction(STORE, text === undefined ? 'readonly' : 'readwrite', { durability: 'strict' });
      const store = transaction.objectStore(STORE);
      const reading = store.get(name) as IDBRequest<string | undefined>;
      reading.onsuccess = () => {
        if (reading.result === undefined && text !== undefined) store.add(text, name);
      };
      transaction.oncomplete = () => resolve(reading.result ?? text);
      transaction.onabort = () => reject(transaction.error);
    }).finally(() => db.close());
  }
  return { get: (name) => access(name, undefined), add: access };
}
