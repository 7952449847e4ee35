/** Profiles of users. Their schema fills in a default, and a rollout changes another default and gives each a random directory for notes. */
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import type { Schema } from '../../src/kelpie/actor/schema.js';
import type { Application, Deployment } from './application.js';

type AddressBook = { shipping?: { addresses: string[] } };
type Notebook = { title: string; directory: number };

const USERS = ['ann', 'ben', 'cem', 'dee'];

function addressesOnNode() {
  const empty = { addresses: [] };
  // Like zod, it copies only the top of a default.
  const validate = (state: unknown): { value: AddressBook } => ({ value: { shipping: { ...empty }, ...(state as AddressBook) } });
  const stateSchema: Schema<unknown, AddressBook> = { '~standard': { version: 1, vendor: 'kelpie-dst', validate } };
  return defineActor({
    name: 'addresses',
    state: (): AddressBook => ({}),
    stateSchema,
    operations: {
      add: (ctx, address: string) => ctx.state.shipping?.addresses.push(address),
      list: (ctx) => ctx.state.shipping?.addresses ?? [],
    },
  });
}

export const addresses: Application = {
  name: 'addresses',
  rule: 'users see only their own addresses',
  actors: () => [addressesOnNode()],
  owner: () => ({
    async use({ actor, random }) {
      for (const id of random.shuffle(USERS).slice(0, 2)) await actor<ReturnType<typeof addressesOnNode>>('addresses', id).add(id);
    },
    async audit({ actor }) {
      const lists = await Promise.all(USERS.map((id) => actor<ReturnType<typeof addressesOnNode>>('addresses', id).list()));
      const at = lists.findIndex((list, nth) => list.some((address) => address !== USERS[nth]));
      return at < 0 ? undefined : `${USERS[at]} has those of ${lists[at]?.join(' and ')}`;
    },
  }),
};

const topicsOn = ({ isPrevious }: Deployment) =>
  defineActor({
    name: 'topics',
    state: () => ({ topics: isPrevious ? [] : ['offers'] }),
    operations: { leaveAll: (ctx) => void ctx.state.topics.splice(0), list: (ctx) => ctx.state.topics },
  });

export const topics: Application = {
  name: 'topics',
  rule: 'a user who has left all topics has none',
  actors: (deployment) => [topicsOn(deployment)],
  owner: () => ({
    setUp: ({ actor }) => actor<ReturnType<typeof topicsOn>>('topics', 'ann').leaveAll(),
    async audit({ actor }) {
      const found = await actor<ReturnType<typeof topicsOn>>('topics', 'ann').list();
      return found.length === 0 ? undefined : `ann has ${found.join(' and ')}`;
    },
  }),
};

const NOTES_IDLE_MICROS = 100_000;

const notesOn = ({ isPrevious, random }: Deployment) =>
  defineActor({
    name: 'notes',
    idleMicros: NOTES_IDLE_MICROS,
    version: isPrevious ? 0 : 1,
    state: (): Notebook => ({ title: '', directory: 0 }),
    migrate: (state): Notebook => ({ ...(state as Notebook), directory: random.int(2 ** 40) }),
    operations: {
      rename: (ctx, title: string) => void (ctx.state.title = title),
      save: (ctx, note: string) => ctx.kv.set(`${ctx.state.directory}/note`, note),
      load: (ctx) => ctx.kv.get(`${ctx.state.directory}/note`),
    },
  });

export const notes: Application = {
  name: 'notes',
  rule: 'a saved note can be loaded',
  actors: (deployment) => [notesOn(deployment)],
  owner: () => ({
    setUp: ({ actor }) => actor<ReturnType<typeof notesOn>>('notes', 'ann').rename('Shopping'),
    async audit({ actor, sleep }) {
      const ann = actor<ReturnType<typeof notesOn>>('notes', 'ann');
      await ann.save('milk');
      await sleep(3 * NOTES_IDLE_MICROS);
      return (await ann.load()) === 'milk' ? undefined : 'the note of ann is gone';
    },
  }),
};
