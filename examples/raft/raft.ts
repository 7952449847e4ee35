/**
 * Raft: servers that agree on a log of commands while a minority of them is down (Ongaro and Ousterhout, "In search of an understandable
 * consensus algorithm", 2014). Without snapshots and changes of membership. Sections in comments are those of the paper.
 */
import type { HostContext, JsonValue } from 'kelpie-dst';
import { type Journal, openJournal } from '../journal.js';

const BUG = process.env['BUG'] === '1';
const TICK_MS = 100;
/** Ticks without a leader until a server wants to lead: a different number each time, so that two seldom try together. */
const PATIENCE_MIN = 5;
const PATIENCE_MAX = 15;
const TIMEOUT_MS = 300;

export type Entry = { readonly term: number; readonly command: JsonValue };
type Vote = { readonly type: 'vote'; readonly term: number; readonly from: string; readonly lastIndex: number; readonly lastTerm: number };
type Append = {
  readonly type: 'append';
  readonly term: number;
  readonly from: string;
  /** The entry before the new ones. */
  readonly previousIndex: number;
  readonly previousTerm: number;
  readonly entries: readonly Entry[];
  readonly committed: number;
};
type Propose = { readonly type: 'propose'; readonly command: JsonValue };
type Answer = { readonly term: number; readonly ok: boolean };
/** A record of the journal: the current term with its vote, or entries that replace all from an index on. */
type Saved = { readonly term: number; readonly votedFor: string | null } | { readonly index: number; readonly entries: readonly Entry[] };

export class Raft {
  term = 0;
  role: 'follower' | 'candidate' | 'leader' = 'follower';
  /** Begins with an entry that all servers have, so that every other one has a predecessor. */
  readonly log: Entry[] = [{ term: 0, command: null }];
  /** Index of the last entry that can never change. */
  committed = 0;

  readonly #host: HostContext;
  readonly #peers: readonly string[];
  readonly #journal: Journal<Saved>;
  #votedFor: string | null = null;
  #patience = PATIENCE_MAX;
  /** By follower: the next entry to send, and the last that it is known to have. */
  readonly #next = new Map<string, number>();
  readonly #match = new Map<string, number>();
  /** Resolves when everything so far is on the disk. */
  #saved: Promise<void> = Promise.resolve();

  private constructor(host: HostContext, peers: readonly string[], journal: Journal<Saved>) {
    this.#host = host;
    this.#peers = peers;
    this.#journal = journal;
    for (const record of journal.records) this.#apply(record);
    this.#resetPatience();
    this.#step('Restart');
  }

  static async start(host: HostContext, servers: readonly string[]): Promise<Raft> {
    const peers = servers.filter((name) => name !== host.name);
    const raft = new Raft(host, peers, await openJournal<Saved>(host.disk, 'raft'));
    host.handle(async (message) => {
      const answer = raft.#receive(message as Vote | Append | Propose);
      // Nothing may be promised that a crash could undo.
      await raft.#saved;
      return answer;
    });
    void raft.#run();
    return raft;
  }

  async #run(): Promise<never> {
    for (;;) {
      if (this.role === 'leader') for (const peer of this.#peers) void this.#replicate(peer);
      else if (--this.#patience <= 0) this.#elect();
      await this.#host.sleep(TICK_MS);
    }
  }

  #resetPatience(): void {
    this.#patience = this.#host.random.between(PATIENCE_MIN, PATIENCE_MAX);
  }

  /** Asks for votes, and leads when a majority gives them (5.2). */
  #elect(): void {
    this.role = 'candidate';
    this.#resetPatience();
    this.#save({ term: this.term + 1, votedFor: this.#host.name });
    this.#step('Campaign');
    const { term } = this;
    const lastIndex = this.log.length - 1;
    let votes = 1;
    for (const peer of this.#peers) {
      void this.#ask(peer, { type: 'vote', term, from: this.#host.name, lastIndex, lastTerm: this.#termAt(lastIndex) }).then((answer) => {
        if (!answer?.ok || this.term !== term || this.role !== 'candidate' || !this.#isMajority(++votes)) return;
        this.role = 'leader';
        this.#step('Lead');
        for (const one of this.#peers) {
          this.#next.set(one, this.log.length);
          this.#match.set(one, 0);
        }
        // Commits the entries of former terms, which wait for one of this term.
        this.#save({ index: this.log.length, entries: [{ term, command: null }] });
        this.#step('Extend');
      });
    }
  }

  /** Sends a follower what it misses; without new entries this is the heartbeat (5.3). */
  async #replicate(peer: string): Promise<void> {
    const { term, committed } = this;
    const previousIndex = (this.#next.get(peer) ?? 1) - 1;
    const entries = this.log.slice(previousIndex + 1);
    const previousTerm = this.#termAt(previousIndex);
    const answer = await this.#ask(peer, { type: 'append', term, from: this.#host.name, previousIndex, previousTerm, entries, committed });
    if (answer === undefined || this.term !== term) return;
    if (answer.ok) this.#match.set(peer, Math.max(this.#match.get(peer) ?? 0, previousIndex + entries.length));
    this.#next.set(peer, answer.ok ? previousIndex + entries.length + 1 : Math.max(1, previousIndex));
    this.#commit();
  }

  /** An entry is committed when a majority has it, but one of a former term only together with one of this term (5.4.2). */
  #commit(): void {
    const copies = (index: number): number => 1 + [...this.#match.values()].filter((match) => match >= index).length;
    for (let index = this.committed + 1; index < this.log.length; index++) {
      if (this.#termAt(index) === this.term && this.#isMajority(copies(index))) this.#commitUpTo(index);
    }
  }

  #commitUpTo(index: number): void {
    if (index <= this.committed) return;
    this.committed = index;
    this.#step('Commit', index);
  }

  #receive(message: Vote | Append | Propose): Promise<boolean> | Answer {
    if (message.type === 'propose') return this.#propose(message.command);
    this.#seeTerm(message.term);
    const ok = message.term === this.term && (message.type === 'vote' ? this.#vote(message) : this.#follow(message));
    return { term: this.term, ok };
  }

  /** One vote a term, and none for a server whose log lacks something that may be committed (5.4.1). */
  #vote({ term, from, lastIndex, lastTerm }: Vote): boolean {
    const ownIndex = this.log.length - 1;
    const ownTerm = this.#termAt(ownIndex);
    const isComplete = lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= ownIndex);
    if ((this.#votedFor ?? from) !== from || !(isComplete || BUG)) return false;
    this.#resetPatience();
    this.#save({ term, votedFor: from });
    this.#step('Vote', from);
    return true;
  }

  #follow({ previousIndex, previousTerm, entries, committed }: Append): boolean {
    this.role = 'follower';
    this.#resetPatience();
    if (this.#termAt(previousIndex) !== previousTerm) return false;
    // A late message must not remove what newer ones have added.
    const firstNew = entries.findIndex(({ term }, i) => this.#termAt(previousIndex + 1 + i) !== term);
    if (firstNew >= 0) {
      this.#save({ index: previousIndex + 1 + firstNew, entries: entries.slice(firstNew) });
      this.#step('Follow', previousIndex + entries.length);
    }
    this.#commitUpTo(Math.min(committed, previousIndex + entries.length));
    return true;
  }

  async #propose(command: JsonValue): Promise<boolean> {
    const { term } = this;
    const index = this.log.length;
    if (this.role !== 'leader') return false;
    this.#save({ index, entries: [{ term, command }] });
    this.#step('Extend');
    while (this.term === term && this.committed < index) await this.#host.sleep(10);
    return this.term === term;
  }

  async #ask(peer: string, message: Vote | Append): Promise<Answer | undefined> {
    try {
      await this.#saved;
      const answer = (await this.#host.request(peer, message, { timeoutMs: TIMEOUT_MS })) as Answer;
      this.#seeTerm(answer.term);
      return answer;
    } catch {
      return undefined;
    }
  }

  #seeTerm(term: number): void {
    if (term <= this.term) return;
    this.role = 'follower';
    this.#save({ term, votedFor: null });
    this.#step('SeeTerm', term);
  }

  #save(record: Saved): void {
    this.#apply(record);
    this.#saved = this.#journal
      .append(record)
      .then(() => this.#host.tracer.emit({ type: 'step', action: 'Sync', args: [this.#host.name] }));
  }

  /** Reports an action of `RaftLog.tla`, with this server's part of the state after it. */
  #step(action: string, ...args: (string | number)[]): void {
    const { name } = this.#host;
    const terms = this.log.slice(1).map(({ term }) => term);
    const state = { term: { [name]: this.term }, vote: { [name]: this.#votedFor ?? 'None' }, log: { [name]: terms } };
    this.#host.tracer.emit({ type: 'step', action, args: [name, ...args], state });
  }

  #apply(record: Saved): void {
    if ('entries' in record) this.log.splice(record.index, Infinity, ...record.entries);
    else [this.term, this.#votedFor] = [record.term, record.votedFor];
  }

  /** -1 where there is no entry. */
  #termAt(index: number): number {
    return this.log[index]?.term ?? -1;
  }

  #isMajority(count: number): boolean {
    return count > (this.#peers.length + 1) / 2;
  }
}

/** Resolves to true when the command is committed. After false it may be committed later, or never. */
export async function propose(host: HostContext, server: string, command: JsonValue): Promise<boolean> {
  try {
    return (await host.request(server, { type: 'propose', command }, { timeoutMs: 1_000 })) === true;
  } catch {
    return false;
  }
}
