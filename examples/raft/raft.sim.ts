import { type LoggedSpec, workload } from 'kelpie-dst';
import { type Entry, propose, Raft } from './raft.js';

const SERVERS = ['n1', 'n2', 'n3'];

const text = ({ term, command }: Entry): string => `${command === null ? 'nothing' : `command ${Number(command)}`} of term ${term}`;

const options = { guarantee: 'broadcast', mayCrash: true, everyNode: false } as const;

// A server crashes when its disk fails. Only the leader takes updates.
export const raftServers = (title: string, specs: readonly LoggedSpec[] = []) =>
  workload(title, { ...options, specs }, (sim) => {
    /** The running process of each server. */
    const rafts = new Map<string, Raft>();
    for (const name of SERVERS) {
      sim.host(name, async (host) => void rafts.set(name, await Raft.start(host, SERVERS)), { restart: 'on-failure' });
    }

    const leaders = new Map<number, string>();
    sim.always('a term has one leader', () => {
      for (const [name, { role, term }] of rafts) {
        if (role !== 'leader') continue;
        const first = leaders.get(term) ?? name;
        if (first !== name) return `${first} and ${name} both lead in term ${term}`;
        leaders.set(term, name);
      }
      return true;
    });

    const agreed: string[] = [];
    sim.always('a committed entry never changes', () => {
      for (const [name, { log, committed }] of rafts) {
        for (let index = 0; index <= committed; index++) {
          const entry = text(log[index] as Entry);
          agreed[index] ??= entry;
          if (agreed[index] !== entry) return `entry ${index} was ${agreed[index]}, and on ${name} it is ${entry}`;
        }
      }
      return true;
    });

    return {
      nodes: SERVERS,
      async broadcast(command, { host, node }) {
        // Only the leader accepts a command. Its rejection is no definite failure, since it may have been the leader before.
        if (!(await propose(host, node, command))) throw new Error('not committed');
        sim.sometimes('a leader is replaced', leaders.size > 1);
      },
      async read({ node }) {
        const { log = [], committed = 0 } = rafts.get(node) ?? {};
        // The network may repeat a request, and this Raft has no sessions to notice that.
        return new Set(log.slice(0, committed + 1).flatMap(({ command }) => (command === null ? [] : [Number(command)])));
      },
    };
  });

export default raftServers('raft servers agree on one log');
