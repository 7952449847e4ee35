import { actorModel, kelpieSimulation } from 'kelpie-dst/kelpie/simulation';
import { actors, Show, Visitor } from './tickets.js';

const VISITORS = ['ann', 'ben', 'eve'];
const SEATS = ['a1', 'a2'];

export default kelpieSimulation('a seat is sold once', {
  actors,
  operations: {
    buy: ({ actor, random }) => actor(Visitor, random.pick(VISITORS)).buy({ show: 'hamlet', seat: random.pick(SEATS) }),
    buyDirectly: ({ actor, random }) => actor(Show, 'hamlet').buy({ seat: random.pick(SEATS), visitor: random.pick(VISITORS) }),
  },
  models: [
    actorModel(Show, {
      initial: (): Readonly<Record<string, string>> => ({}),
      operations: {
        buy: (buyers, { seat, visitor }) => ({ state: { [seat]: visitor, ...buyers }, answer: buyers[seat] ?? visitor }),
      },
    }),
  ],
  async check({ actor, assert }) {
    const owners = new Map<string, string>();
    for (const visitor of VISITORS) {
      for (const seat of await actor(Visitor, visitor).seats()) {
        assert(!owners.has(seat), `seat ${seat} belongs to ${owners.get(seat)} and to ${visitor}`);
        owners.set(seat, visitor);
      }
    }
  },
});
