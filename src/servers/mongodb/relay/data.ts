/** The collections of the server. It knows which were written, so that it reads and resets only those. */
import { decodeBytes, type Document, encode, pack, unpack } from '../bson.js';
import { definitionIn, isView } from '../definition.js';
import { differencesOf } from '../packed-differences.js';
import { type Catalog, type Entry, namespaceIn, readCatalog } from './catalog.js';
import type { Changed, Collection, Image } from './contract.js';
import type { Mongod } from './mongod.js';

/** A command has at most 16 MB and 100,000 writes. */
const BATCH = { bytes: 4_000_000, documents: 10_000 };

/** A smaller collection is quickly filled again. */
const UNDONE_DOCUMENTS_MIN = 2_000;
const UNDONE_WRITES_MAX = 1_000;

export function batchesOf(documents: readonly Document[]): readonly (readonly Document[])[] {
  const batches: Document[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const document of documents) {
    const { length } = encode(document);
    const isFull = bytes + length > BATCH.bytes || batches.at(-1)?.length === BATCH.documents;
    if (isFull) batches.push([]);
    bytes = isFull ? length : bytes + length;
    batches.at(-1)?.push(document);
  }
  return batches;
}

/** Whether it has the options and at least the indexes of the saved collection. */
function includes(entry: Entry, { definition }: Collection): boolean {
  if (entry.definition === definition) return true;
  const { options, indexes } = definitionIn(definition);
  const present = entry.indexes.map((index) => pack([index]));
  return pack([options]) === pack([entry.options]) && indexes.every((index) => present.includes(pack([index])));
}

export class Data {
  readonly #server: Mongod;
  #catalog: Catalog | undefined;
  /** The documents of the collections that nobody has written since they were read or filled. */
  readonly #contents = new Map<string, string>();
  /** What `changes` has returned in this run. */
  readonly #reported = new Map<string, string>();
  /** Each collection as `reset` has built it, and from what. */
  readonly #built = new Map<string, { readonly from: Collection; readonly multikey: string }>();

  constructor(server: Mongod) {
    this.#server = server;
  }

  async catalog(): Promise<Catalog> {
    this.#catalog ??= await readCatalog(this.#server);
    return this.#catalog;
  }

  wrote(namespace: string): void {
    this.#contents.delete(namespace);
    if (this.#catalog?.has(namespace) === false) this.#catalog = undefined;
  }

  changedSchema(namespaces: readonly string[]): void {
    for (const namespace of namespaces) this.#contents.delete(namespace);
    this.#catalog = undefined;
  }

  async image(): Promise<Image> {
    const image: Collection[] = [];
    for (const entry of (await this.catalog()).values()) {
      const { database, name, definition } = entry;
      image.push({ database, name, definition, documents: await this.#documentsOf(entry) });
    }
    return image;
  }

  async changes(): Promise<readonly Changed[]> {
    return (await this.image()).map(({ documents, ...rest }) => {
      const isKnown = this.#reported.get(namespaceIn(rest)) === documents;
      this.#reported.set(namespaceIn(rest), documents);
      return isKnown ? rest : { ...rest, documents };
    });
  }

  /** Leaves exactly this image, in a state that no earlier run shows in. */
  async reset(image: Image): Promise<void> {
    const wanted = new Map(image.map((collection) => [namespaceIn(collection), collection]));
    this.#reported.clear();
    this.#catalog = await readCatalog(this.#server);
    const kept = new Set<string>();
    for (const [namespace, entry] of this.#catalog) {
      if (this.#isAsBuilt(entry, wanted.get(namespace))) kept.add(namespace);
      else await this.#drop(entry);
    }
    for (const [namespace, collection] of wanted) await (kept.has(namespace) ? this.#fill(collection) : this.#create(collection));

    const catalog = await this.catalog();
    this.#built.clear();
    for (const [namespace, from] of wanted) this.#built.set(namespace, { from, multikey: catalog.get(namespace)?.multikey ?? '' });
  }

  /** A running app believes that what it has created exists, so further collections are only emptied. */
  async restore(image: Image): Promise<void> {
    const further = new Map(await this.catalog());
    for (const collection of image) {
      const entry = further.get(namespaceIn(collection));
      further.delete(namespaceIn(collection));
      if (entry !== undefined && includes(entry, collection)) await this.#fill(collection);
      else {
        if (entry !== undefined) await this.#drop(entry);
        await this.#create(collection);
      }
    }
    for (const entry of further.values()) if (!isView(entry)) await this.#fill({ ...entry, documents: '' });
  }

  #isAsBuilt(entry: Entry, wanted: Collection | undefined): boolean {
    const built = this.#built.get(namespaceIn(entry));
    if (built === undefined || wanted === undefined || built.from.documents !== wanted.documents) return false;
    return entry.definition === wanted.definition && entry.multikey === built.multikey;
  }

  async #documentsOf(entry: Entry): Promise<string> {
    if (isView(entry)) return '';
    const known = this.#contents.get(namespaceIn(entry));
    const documents = known ?? (await this.#server.packedDocuments({ find: entry.name, $db: entry.database }));
    this.#contents.set(namespaceIn(entry), documents);
    return documents;
  }

  async #drop(entry: Entry): Promise<void> {
    await this.#server.must({ drop: entry.name, $db: entry.database });
    this.changedSchema([namespaceIn(entry)]);
  }

  async #create(collection: Collection): Promise<void> {
    const { database: $db, name } = collection;
    const { options, indexes } = definitionIn(collection.definition);
    // To create both in one command is much faster.
    if (indexes.length === 0 || Object.keys(options).length > 0) await this.#server.must({ create: name, ...options, $db });
    if (indexes.length > 0) await this.#server.must({ createIndexes: name, indexes, $db });
    this.#catalog = undefined;
    this.#contents.set(namespaceIn(collection), '');
    await this.#fill(collection);
  }

  /** Undoes a few updates and inserts in a large collection, which keeps its natural order. False if it must be filled again. */
  async #undo({ database: $db, name, documents, definition }: Collection, present: string): Promise<boolean> {
    const { count, differences } = differencesOf(documents, present);
    const updated = differences.filter(({ before }) => before !== undefined);
    const inserted = differences.filter(({ before }) => before === undefined);
    const isFew = differences.length <= UNDONE_WRITES_MAX && differences.every(({ after }) => after !== undefined);
    // Options may give documents another order, or let ids that differ be equal.
    if (!isFew || count <= UNDONE_DOCUMENTS_MIN || Object.keys(definitionIn(definition).options).length > 0) return false;

    const filterOf = (bytes = ''): Document => ({ _id: { $eq: decodeBytes(bytes)['_id'] } });
    if (updated.some(({ before, after }) => pack([filterOf(before)]) !== pack([filterOf(after)]))) return false;
    // One may fail, as if two documents have exchanged a unique value.
    const works = async (write: Document): Promise<boolean> => Number((await this.#server.ask({ ...write, $db }))['n']) === 1;
    for (const { after } of inserted) if (!(await works({ delete: name, deletes: [{ q: filterOf(after), limit: 1 }] }))) return false;
    for (const { before = '' } of updated) {
      const updates = [{ q: filterOf(before), u: decodeBytes(before) }];
      if (!(await works({ update: name, updates }))) return false;
    }
    return true;
  }

  async #fill(collection: Collection): Promise<void> {
    const { database: $db, name, documents } = collection;
    const present = this.#contents.get(namespaceIn(collection));
    if (present === documents || isView(definitionIn(collection.definition))) return;
    if (present !== undefined && (await this.#undo(collection, present)))
      return void this.#contents.set(namespaceIn(collection), documents);
    if (present !== '') await this.#server.must({ delete: name, deletes: [{ q: {}, limit: 0 }], $db });
    for (const batch of batchesOf(unpack(documents)))
      await this.#server.must({ insert: name, documents: batch, bypassDocumentValidation: true, $db });
    this.#contents.set(namespaceIn(collection), documents);
  }
}
