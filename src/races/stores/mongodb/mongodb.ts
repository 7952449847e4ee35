/** MongoDB as a store: each document is a fact. */
import type { HostHandle } from '../../../core/hosts.js';
import { isObject } from '../../../core/values.js';
import { lockstepOf, startFrom } from '../../../servers/lockstep/host.js';
import type { Lockstep } from '../../../servers/lockstep/lockstep.js';
import { batchOf, type Reply } from '../../../servers/mongodb/commands.js';
import { isView, ttlIndexesOf } from '../../../servers/mongodb/definition.js';
import { MONGODB, mongodbProtocol, withoutIds } from '../../../servers/mongodb/protocol.js';
import type { Image, MongodbRelay } from '../../../servers/mongodb/relay/contract.js';
import type { MongodbMethods } from '../../../servers/mongodb/server.js';
import { parseJson } from '../../../text/text-file.js';
import type { Operation } from '../../../wire/protocol.js';
import { type Access, ANY } from '../../access.js';
import type { Fact } from '../../facts.js';
import type { Habits } from '../../habits.js';
import { startOfCounter } from '../../id-ranges.js';
import { PATIENCE_MS } from '../../service/waiting.js';
import type { Store, StoreKind, StorePlace } from '../store.js';
import { missingCollections } from './collections.js';
import { counterNamed } from './counters.js';
import { type Contents, contentsOf, DOCUMENTS_READ_MAX, factOf, type Stored } from './documents.js';
import { REMEDIES } from './remedies.js';

const PREFIX = 'collection ';
/** Mongoose sends these at every start, and they say nothing about the documents. */
const OF_START = /^\S+\.create(?:Indexes)?\(/;

type Server = HostHandle<unknown> & MongodbMethods;

const keyOf = ({ database, name }: Pick<Contents, 'database' | 'name'>): string => `${database}.${name}`;

function writtenSince(earlier: readonly Stored[], now: readonly Stored[]): readonly Stored[] {
  // Most documents are still in their places, and those cannot be elsewhere too, since each has its own `_id`.
  const moved = (own: readonly Stored[], others: readonly Stored[]): readonly Stored[] =>
    own.filter((one, at) => one !== others[at] && one.json !== others[at]?.json);
  const known = new Set(moved(earlier, now).map(({ json }) => json));
  return moved(now, earlier).filter(({ json }) => !known.has(json));
}

class MongodbStore implements Store<Image> {
  readonly #host: Server;
  /** Of its sources. It has the host where a service has several servers. */
  readonly #prefix: string;
  /** As last read. */
  #contents: readonly Contents[] = [];
  /** The documents of the large collections after the setup. */
  #earlier = new Map<string, readonly Stored[]>();
  #habits: Pick<Habits, 'counters' | 'transient'> = { counters: [], transient: [] };
  /** The image that the relay has. */
  #given: Image | undefined;

  constructor(host: Server, { nth, image }: StorePlace) {
    this.#host = host;
    this.#prefix = nth === 0 ? PREFIX : `${PREFIX}${host.name}/`;
    if (image !== undefined) startFrom(host, image);
  }

  get collections(): readonly string[] {
    return this.#contents.map(({ name }) => this.#sourceOf(name));
  }

  get #server(): Lockstep<MongodbRelay> {
    return lockstepOf<MongodbRelay>(this.#host);
  }

  isInUse(): boolean {
    return this.#server.ask('hasOpenTransaction');
  }

  prepare(habits: Habits, firstId: number): void {
    this.#habits = habits;
    this.#create(habits.missing ?? []);
    for (const [nth, name] of habits.counters.entries()) this.#spread(name, startOfCounter(firstId, nth));
    const large = this.#read().filter(({ stored }) => stored.length > DOCUMENTS_READ_MAX);
    this.#earlier = new Map(large.map((one) => [keyOf(one), one.stored]));
  }

  accessOf({ collections, isStep, transaction }: Operation): Access {
    const { reads = [], writes = [] } = collections ?? {};
    const definitionsOf = (names: readonly string[]): readonly Contents['definition'][] =>
      this.#contents.filter(({ name }) => names.includes(name)).map(({ definition }) => definition);
    const readsAny = definitionsOf(reads).some(isView) || (isStep && transaction === undefined && reads.length === 0);
    return {
      reads: new Set([...reads.map((name) => this.#sourceOf(name)), ...(readsAny ? [ANY] : [])]),
      writes: new Set(writes.map((name) => this.#sourceOf(name))),
      isGuarded: definitionsOf(writes).some(({ indexes }) => indexes.some(({ unique }) => unique === true)),
    };
  }

  facts(): readonly Fact[] {
    const filled = this.#read().filter(({ stored }) => stored.length > 0);
    return filled.flatMap((contents) => {
      const facts = this.#factsIn(contents);
      // With a database for each tenant, a document in the wrong one must differ.
      const isAmbiguous = this.#contents.some(({ database, name }) => name === contents.name && database !== contents.database);
      return isAmbiguous
        ? facts.map(([source, value, traits = {}]): Fact => [source, { ...(value as object), $db: contents.database }, traits])
        : facts;
    });
  }

  save(): Image {
    return this.#server.ask('image');
  }

  restore(image: Image): void {
    this.#server.ask('restore', image === this.#given ? null : image);
    this.#server.steps++;
    this.#given = image;
  }

  load(json: string): void {
    const given = parseJson(json);
    if (!isObject(given) || Array.isArray(given) || !Object.values(given).every(Array.isArray))
      throw new Error('it must look like { "users": [{ "name": "ann" }] }');
    const listed = this.#host.command<Reply>({ listCollections: 1, nameOnly: true, filter: { type: 'collection' } });
    const names = batchOf(listed).map(({ name }) => String(name));
    for (const name of names.filter((one) => !one.startsWith('system.')))
      this.#host.command({ delete: name, deletes: [{ q: {}, limit: 0 }] });
    for (const [name, documents] of Object.entries(given as Readonly<Record<string, readonly object[]>>))
      if (documents.length > 0) this.#host.command({ insert: name, documents, bypassDocumentValidation: true });
  }

  image(): Image {
    return this.save();
  }

  expire(): readonly string[] {
    this.#server.ask('abortOrphans');
    const locks = this.#read().filter(({ name, stored }) => stored.length > 0 && this.#habits.transient.includes(this.#sourceOf(name)));
    return this.isInUse() ? [] : locks.filter((contents) => this.#deleteSoonExpired(contents)).map(({ name }) => this.#sourceOf(name));
  }

  overlap(): void {
    this.#server.ask('overlap');
  }

  #sourceOf(collection: string): string {
    return this.#prefix + withoutIds(collection);
  }

  #factsIn(contents: Contents): readonly Fact[] {
    const source = this.#sourceOf(contents.name);
    const earlier = this.#earlier.get(keyOf(contents));
    const { counters: spread } = this.#habits;
    const nowMs = Date.now();
    // Whether the server has deleted an expired one yet depends only on when the trial took place.
    const counts = ({ expiresAtMs = Infinity, counters }: Stored): boolean =>
      expiresAtMs > nowMs && !spread.some((name) => Object.hasOwn(counters, name));
    const stored = contents.stored.filter(counts);
    const written = writtenSince(earlier ?? [], contents.stored).filter(counts);
    const facts = written.map((one) => factOf(source, one));
    return earlier === undefined ? facts : [...facts, [source, { 'other documents': stored.length - written.length }]];
  }

  #read(): readonly Contents[] {
    const before = new Map(this.#contents.map((contents) => [keyOf(contents), contents]));
    this.#contents = this.#server.ask('changes').map((changed) => {
      const known = before.get(keyOf(changed));
      const isSame = changed.documents === undefined && known?.packedDefinition === changed.definition;
      return isSame ? known : contentsOf({ ...changed, documents: changed.documents ?? known?.documents ?? '' });
    });
    return this.#contents;
  }

  #create(namespaces: readonly string[]): void {
    const present = namespaces.length === 0 ? [] : this.#read().map(keyOf);
    for (const namespace of namespaces.filter((one) => !present.includes(one))) {
      const dot = namespace.indexOf('.');
      this.#host.command({ create: namespace.slice(dot + 1) }, { database: namespace.slice(0, dot) });
    }
  }

  #spread(name: string, start: number): void {
    const counter = counterNamed(name);
    if (counter === undefined) return;
    const { database, collection, filter, field } = counter;
    this.#host.command({ update: collection, updates: [{ q: filter, u: { $set: { [field]: start } }, upsert: true }] }, { database });
  }

  /** Returns whether there were documents whose TTL a patient client would outlast. */
  #deleteSoonExpired({ database, name, definition }: Contents): boolean {
    const deletes = ttlIndexesOf(definition).map(({ field, lifetimeMs, filter = {} }) => ({
      q: { $and: [{ [field]: { $lte: new Date(Date.now() + PATIENCE_MS - lifetimeMs) } }, filter] },
      limit: 0,
    }));
    return deletes.length > 0 && this.#host.command<{ n: number }>({ delete: name, deletes }, { database }).n > 0;
  }
}

export const mongodbKind: StoreKind = {
  name: MONGODB,
  item: 'document',
  prefix: PREFIX,
  isMultiplexed: false,
  protocol: mongodbProtocol,
  remedies: REMEDIES,
  isNamedIn: (text, source) => !OF_START.test(text) && withoutIds(text).includes(`${source.slice(PREFIX.length).split('/').at(-1)}.`),
  labelOfCounter: (name) => (counterNamed(name) === undefined ? undefined : name),
  missingIn: missingCollections,
  open: (host, place) => new MongodbStore(host as Server, place),
};
