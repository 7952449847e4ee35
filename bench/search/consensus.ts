/** Raft (Ongaro and Ousterhout, USENIX ATC 2014) with one entry in a message, and two bugs that each need several faults. */
import type { HostContext, SimulationProgram } from '../../runner/entries/index.js';
import { inTurn, load, SUPERVISED, type System, save } from './system.js';

const SERVERS = ['n1', 'n2', 'n3'];
const TICK_MS = 100;
const COMMANDS = 5;

type Bug = 'vote' | 'figure8' | undefined;
type Entry = readonly [term: number, command: number];
type Stored = { term: number; vote: string; log: Entry[] };
type Message =
  | { readonly type: 'vote'; readonly term: number; readonly length: number; readonly lastTerm: number }
  | {
      readonly type: 'append';
      readonly term: number;
      readonly at: number;
      readonly afterTerm: number;
      readonly entries: Entry[];
      readonly commit: number;
    }
  | { readonly type: 'command'; readonly command: number };

class Server {
  readonly state: Stored;
  role: 'follower' | 'candidate' | 'leader' = 'follower';
  /** The length of the committed part of the log. */
  commit = 0;
  readonly #host: HostContext;
  readonly #bug: Bug;
  readonly #turn = inTurn();
  #stored: Promise<void> = Promise.resolve();
  #ticksLeft = 0;

  constructor(host: HostContext, state: Stored, bug: Bug) {
    this.#host = host;
    this.state = state;
    this.#bug = bug;
    this.#waitAgain();
    host.handle(async (body, from) => {
      const message = body as Message;
      const response = { ok: this.#receive(message, from), term: state.term };
      if (bug !== 'vote' || message.type !== 'vote') await this.#stored;
      return response;
    });
  }

  async run(): Promise<never> {
    const peers = SERVERS.filter((name) => name !== this.#host.name);
    const next = new Map<string, number>();
    for (;;) {
      await this.#host.sleep(TICK_MS);
      if (this.role === 'leader') for (const peer of peers) void this.#replicate(peer, next);
      else if (--this.#ticksLeft <= 0) {
        next.clear();
        this.#campaign(peers);
      }
    }
  }

  #campaign(peers: readonly string[]): void {
    const { state } = this;
    const term = state.term + 1;
    this.role = 'candidate';
    this.#waitAgain();
    this.#store({ term, vote: this.#host.name });
    const { length } = state.log;
    const solicit = async (peer: string): Promise<void> => {
      const isGranted = await this.#call(peer, { type: 'vote', term, length, lastTerm: this.#termBefore(length) });
      if (isGranted !== true || this.role !== 'candidate') return;
      this.role = 'leader';
      this.#store({ log: [...state.log, [term, 0]] });
    };
    for (const peer of peers) void solicit(peer);
  }

  async #replicate(peer: string, next: Map<string, number>): Promise<void> {
    const { term, log } = this.state;
    const at = next.get(peer) ?? log.length - 1;
    const entries = log.slice(at, at + 1);
    const isAccepted = await this.#call(peer, { type: 'append', term, at, afterTerm: this.#termBefore(at), entries, commit: this.commit });
    if (isAccepted === undefined) return;
    const length = at + entries.length;
    next.set(peer, isAccepted ? length : Math.max(0, at - 1));
    // With three servers, one follower makes a majority.
    if (isAccepted && (this.#bug === 'figure8' || this.#termBefore(length) === term)) this.commit = Math.max(this.commit, length);
  }

  /** Undefined without a response, and when the term has ended meanwhile. */
  async #call(peer: string, message: Message & { readonly term: number }): Promise<boolean | undefined> {
    await this.#stored;
    const response = (await this.#host.request(peer, message, { timeoutMs: 300 }).catch(() => undefined)) as
      | { ok: boolean; term: number }
      | undefined;
    if (response !== undefined) this.#learn(response.term);
    return this.state.term === message.term ? response?.ok : undefined;
  }

  #receive(message: Message, from: string): boolean {
    const { state } = this;
    if (message.type === 'command') {
      const at = state.log.findIndex(([, command]) => command === message.command);
      if (at < 0 && this.role === 'leader') this.#store({ log: [...state.log, [state.term, message.command]] });
      return at >= 0 && at < this.commit;
    }
    this.#learn(message.term);
    if (message.term < state.term) return false;
    if (message.type === 'vote') {
      const lead = message.lastTerm - this.#termBefore(state.log.length) || message.length - state.log.length;
      if (lead < 0 || (state.vote !== '' && state.vote !== from)) return false;
      this.#waitAgain();
      this.#store({ vote: from });
      return true;
    }
    const { at, afterTerm, entries, commit } = message;
    this.role = 'follower';
    this.#waitAgain();
    if (this.#termBefore(at) !== afterTerm) return false;
    if (entries.some(([term]) => term !== this.#termBefore(at + 1))) this.#store({ log: [...state.log.slice(0, at), ...entries] });
    this.commit = Math.max(this.commit, Math.min(commit, at + entries.length));
    return true;
  }

  #learn(term: number): void {
    if (term <= this.state.term) return;
    this.role = 'follower';
    this.#store({ term, vote: '' });
  }

  #store(change: Partial<Stored>): void {
    const copy = { ...Object.assign(this.state, change) };
    this.#stored = this.#turn(() => save(this.#host.disk, 'raft', copy));
  }

  /** -1 beyond the log. */
  #termBefore(length: number): number {
    return length === 0 ? 0 : (this.state.log[length - 1]?.[0] ?? -1);
  }

  #waitAgain(): void {
    this.#ticksLeft = this.#host.random.between(5, 15);
  }
}

const raftCluster =
  (bug: Bug): SimulationProgram =>
  async (sim) => {
    const servers = new Map<string, Server>();
    for (const name of SERVERS) {
      sim.host(
        name,
        async (host) => {
          const server = new Server(host, await load<Stored>(host.disk, 'raft', { term: 0, vote: '', log: [] }), bug);
          servers.set(name, server);
          await server.run();
        },
        SUPERVISED,
      );
    }
    const leaders: string[] = [];
    const committed: Entry[] = [];
    sim.always('a term has one leader', () =>
      [...servers].every(([name, { role, state }]) => role !== 'leader' || (leaders[state.term] ??= name) === name),
    );
    sim.always('committed entries never change', () =>
      [...servers.values()].every(
        ({ commit, state }) =>
          commit <= state.log.length && state.log.every((entry, at) => at >= commit || (committed[at] ??= entry)[0] === entry[0]),
      ),
    );
    await sim.host('client', async (host) => {
      for (let command = 1; command <= COMMANDS; ) {
        const response = await host.request(host.random.pick(SERVERS), { type: 'command', command }).catch(() => undefined);
        if ((response as { ok: boolean } | undefined)?.ok === true) command++;
        else await host.sleep(TICK_MS);
      }
    }).finished;
  };

export const CONSENSUS: readonly System[] = [
  {
    name: 'raft-vote',
    bug: 'a vote is granted before it is on disk',
    seedsMax: 1_000,
    program: (hasBug) => raftCluster(hasBug ? 'vote' : undefined),
  },
  {
    name: 'raft-figure8',
    bug: 'an entry of an earlier term is committed by counting its copies',
    seedsMax: 2_000,
    program: (hasBug) => raftCluster(hasBug ? 'figure8' : undefined),
  },
];
