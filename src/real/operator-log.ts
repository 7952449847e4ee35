/**
 * What operators read at the default log level: peers that cannot be reached, members that stop answering and come back, work that fails,
 * damaged leases and journals, and a store that refuses commits. Everything else that happens in a node is logged at `debug`.
 */
import type { Logger } from 'pino';
import {
  type Clock,
  type Database,
  DatabaseError,
  databaseErrorCode as code,
  type Micros,
  type NodeId,
  type ProgramEvent,
  type Transaction,
} from '../core/ports.js';
import type { LogLevel } from './log-level.js';

export interface Notice {
  readonly level: Exclude<LogLevel, 'silent'>;
  readonly text: string;
  /** For what may happen many times a second: one line a minute is logged for each topic, and the rest at `debug`. */
  readonly topic?: string;
}

type Fields = Readonly<Record<string, unknown>>;

/** Events of the runtime that concern operators. */
const NOTICES: Readonly<Record<string, (fields: Fields) => Notice | undefined>> = {
  'assertion.fail': ({ statement }) => ({
    level: 'error',
    topic: `assertion ${String(statement)}`,
    text: `an assertion of the runtime failed: ${String(statement)}. The node goes on; report this as a bug of Kelpie, with the log before it`,
  }),
  'node.register-fail': ({ reason }) => ({ level: 'warn', text: `this node cannot start yet and tries again: ${String(reason)}` }),
  'node.memory-full': () => ({
    level: 'warn',
    topic: 'memory for requests',
    text: 'this node refuses large requests, because those that wait have reached waitingBytesMax; find the slow actor, or give the node more memory',
  }),
  'actor.no-memory': () => ({
    level: 'warn',
    topic: 'memory for actors',
    text: 'this node refuses new actors and larger states, because the busy ones have reached actorBytesMax; raise it or --max-old-space-size, half of which is its default, or add nodes',
  }),
  'deactivate.start': ({ reason }) =>
    reason === 'memory'
      ? {
          level: 'warn',
          topic: 'early deactivation',
          text: 'this node deactivates actors early to free memory; raise actorBytesMax or --max-old-space-size, or add nodes',
        }
      : undefined,
  'node.other-store': ({ member, yields }) => ({
    level: 'error',
    topic: `other store ${String(member)} ${String(yields)}`,
    text: `peer ${String(member)} uses another database than this node, so ${yields === true ? 'this node stops' : 'it must not serve'}; give all nodes the same database, and check where a relative path leads`,
  }),
  'member.join': ({ how }) => ({ level: 'info', text: `this node is a member of the cluster (${String(how)})` }),
  'member.state': ({ member, from, to }) => ({
    level: 'info',
    text: `member ${String(member)} changed from ${String(from)} to ${String(to)}`,
  }),
  'member.deposed': () => ({ level: 'warn', text: 'the other members declared this node failed; it gives up its actors' }),
  'member.blocked': ({ reason }) => ({ level: 'error', text: `this node cannot change the list of members: ${String(reason)}` }),
  // An activation for a reminder has no caller who would see this. Other codes are temporary, or deliberate rejections.
  'activate.fail': ({ actor, code: why }) =>
    why === 'actor-error' || why === 'corrupted'
      ? {
          level: 'warn',
          text: `${String(actor)} cannot be activated (${why}), so its calls fail and its reminders wait; check its stored state, migrate, stateSchema and onActivate`,
        }
      : undefined,
  'deactivate.done': ({ actor, outcome }) =>
    outcome === 'failed'
      ? {
          level: 'warn',
          text: `onDeactivate of ${String(actor)} failed, so its changes were not saved; check whether it throws or times out`,
        }
      : undefined,
  'activate.end-fail': ({ actor, code: why }) => ({
    level: 'warn',
    text: `onEnd of ${String(actor)} failed (${String(why)}) and does not run again; check that it has freed its resources`,
  }),
  'call.mismatch': ({ actor, target, operation, how }) => ({
    level: 'warn',
    topic: `mismatch ${String(actor).split(':')[0]} ${String(target).split(':')[0]} ${String(how)}`,
    text: `${String(actor)} ran again and differs (${String(how)}) at ${String(operation)} of ${String(target)}, so it stalls; the list of stalled operations has the remedy`,
  }),
  'operation.interrupt': ({ actor, operation, code: why }) => ({
    level: 'warn',
    topic: `interrupt ${String(actor).split(':')[0]} ${String(operation)}`,
    text: `${String(operation)} of ${String(actor)} was interrupted after a possible effect (${String(why)}), and runs again before other calls`,
  }),
  'operation.finish': ({ actor, operation, outcome }) =>
    outcome === 'ok'
      ? { level: 'info', text: `the interrupted ${String(operation)} of ${String(actor)} has succeeded` }
      : {
          level: 'warn',
          topic: `finish ${String(actor).split(':')[0]} ${String(operation)} ${String(outcome)}`,
          text: `${String(operation)} of ${String(actor)} has ended with an error (${String(outcome)}), and its effects on others stay`,
        },
  'operation.stall': ({ actor, operation, code: why, effects }) => ({
    level: 'error',
    text: `${String(operation)} of ${String(actor)} has stalled after ${String(effects)} possible effects (${String(why)}), and blocks the writes of its actor; repair the cause, or drop it from the list of stalled operations`,
  }),
  'operation.drop': ({ actor, operation }) => ({
    level: 'info',
    text: `${String(operation)} of ${String(actor)} was dropped, and its effects stay`,
  }),
  'invoke.overrun': ({ actor, waitedMicros }) => ({
    level: 'warn',
    text: `code of ${String(actor)} is still running ${Number(waitedMicros) / 1_000_000} s after its call was stopped; it must end when ctx.signal is aborted`,
  }),
  'invoke.suspected': ({ actor, request, refusedMicros }) => ({
    level: 'warn',
    text: `request ${String(request)} of ${String(actor)} is refused for ${Math.ceil(Number(refusedMicros) / 1_000_000)} s: a node was lost just after it started this call`,
  }),
  'transport.refused': ({ peer, detail }) => ({
    level: 'warn',
    text: `refused a connection${peer === '' ? '' : ` of ${String(peer)}`}: ${String(detail)}`,
  }),
  'heartbeat.suspect': ({ member, missed }) => ({
    level: 'warn',
    text: `member ${String(member)} does not respond: ${String(missed)} heartbeats missed`,
  }),
  'heartbeat.trust': ({ member }) => ({ level: 'info', text: `member ${String(member)} responds again` }),
  'lease.damaged': ({ actor }) => ({
    level: 'error',
    text: `the lease of actor ${String(actor)} cannot be renewed, because its record is damaged; the actor stops when the lease ends`,
  }),
  'journal.unusable': ({ what, code: why }) => ({
    topic: `${String(what)} ${String(why)}`,
    ...(why === 'overloaded'
      ? {
          level: 'warn',
          text: 'the journal of agents is full, so steps continue later after a crash; lower agents.journalKeptMicros or raise agents.journalBytesMax',
        }
      : {
          level: 'error',
          text: `this node works without the ${String(what)} of its agents (${String(why)}); to get it back, stop the node and remove the directory agents from its dataDirectory, which loses no data`,
        }),
  }),
  'work.fail': ({ work, actor, code: why }) => {
    const subject = typeof actor === 'string' ? ` for ${actor}` : '';
    const [namespace] = String(actor).split(':');
    return {
      level: 'warn',
      topic: `${String(work)} ${namespace} ${String(why)}`,
      text: `the background work ${String(work)} failed${subject} (${String(why)}); if this goes on, remove the cause that the field error names`,
    };
  },
  'peer.fail': ({ actor, code: why }) => ({
    level: 'warn',
    topic: `peer ${String(why)}`,
    text: `a request of ${String(actor)} failed (${String(why)}); the field error has the reason`,
  }),
  'peer.shorten': ({ actor }) => ({
    level: 'warn',
    topic: 'shortened conversation',
    text: `the model answered only a shortened conversation of ${String(actor)}; the field error says how the whole one failed`,
  }),
  'primary.elect': () => ({ level: 'info', text: 'this node is the primary now' }),
  'reminder.fail': ({ actor, name, code: why, failures }) => ({
    level: 'warn',
    text: `reminder ${String(name)} of ${String(actor)} failed ${String(failures)} times (${String(why)}) and runs again after a pause`,
  }),
  'sandbox.refuse': ({ actor, reason }) => ({
    level: 'warn',
    text: `the files of ${String(actor)} are read from the database, because those on this disk cannot be used: ${String(reason)}`,
  }),
  'primary.takeover': () => ({
    level: 'warn',
    text: 'all members of the cluster stayed silent; this node takes the cluster over and is the primary now',
  }),
  'primary.stepdown': ({ why }) => ({ level: 'info', text: `this node is not the primary any more (${String(why)})` }),
};

export const noticeOf = (event: ProgramEvent): Notice | undefined =>
  Object.hasOwn(NOTICES, event.type) ? NOTICES[event.type]?.(event as unknown as Fields) : undefined;

/** Logs the beginning and the end of each time in which a peer cannot be reached. Some node always starts first, so that is no warning. */
export const peerLog =
  (log: Logger) =>
  (peer: NodeId, unreachable: string | undefined, mayNotHaveStarted = false): void => {
    if (unreachable === undefined) log.info({ peer }, `peer ${peer} can be reached again`);
    else log[mayNotHaveStarted ? 'info' : 'warn']({ peer, reason: unreachable }, `peer ${peer} cannot be reached: ${unreachable}`);
  };

/** Errors of the store itself. Programs meet all others in ordinary use. */
const STORE_ERRORS: ReadonlySet<number> = new Set([code.ioError, code.checksumFailed, code.fileCorrupt]);
/** A full store refuses every commit that needs space. */
const LOGGED_EVERY_MICROS: Micros = 60_000_000;

/**
 * The same database. Logs commits that the store refuses, each kind of error once a minute.
 * @param isEmbedded then an unknown result means that the disk has failed. With FoundationDB, it is part of every recovery.
 */
export function loggedDatabase(database: Database, log: Logger, clock: Clock, isEmbedded: boolean): Database {
  const loggedAt = new Map<number, Micros>();
  const notice = (error: unknown): void => {
    if (!(error instanceof DatabaseError)) return;
    if (!STORE_ERRORS.has(error.code) && !(isEmbedded && error.code === code.commitUnknownResult)) return;
    const now = clock.monotonicMicros();
    const before = loggedAt.get(error.code);
    if (before !== undefined && now - before < LOGGED_EVERY_MICROS) return;
    loggedAt.set(error.code, now);
    log.error({ err: error }, `the store refuses commits: ${error.message}`);
  };
  return {
    transaction(options) {
      const transaction: Transaction = database.transaction(options);
      const commit = transaction.commit.bind(transaction);
      transaction.commit = async () => {
        try {
          await commit();
        } catch (error) {
          notice(error);
          throw error;
        }
      };
      return transaction;
    },
    close: () => database.close(),
  };
}
