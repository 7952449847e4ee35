/** The program of a host that stands for a real server. Unmodified clients reach it over the simulated network. */
import type { RunningProcess } from '../../core/environment.js';
import type { HostHandle } from '../../core/hosts.js';
import { checkOptions, type OptionNames } from '../../core/options.js';
import { isServerError } from '../../core/real-servers.js';
import { currentProcess } from '../../node/process/current-process.js';
import { NotReadyError, type ServerProgram } from '../../simulation-api/sim.js';
import type { Place } from '../schema/program.js';
import { checkSchema, isProgram, type Schema } from '../schema/schema.js';
import { Lockstep } from './lockstep.js';
import { migrated } from './migration.js';
import type { Product } from './product.js';
import type { Relay, Start } from './relay.js';
import { Sessions } from './sessions.js';

export interface LockstepOptions {
  readonly port?: number;
  readonly schema?: Schema;
}

const OPTIONS: OptionNames<LockstepOptions> = { port: true, schema: true };

interface Host {
  readonly product: Product;
  lockstep?: Lockstep;
  /** It starts on this in place of its schema. */
  image?: unknown;
}

const hostsByHandle = new WeakMap<object, Host>();

/** Throws NotReadyError before the host has started. */
export function lockstepOf<Own extends Relay>(handle: HostHandle<unknown>): Lockstep<Own> {
  const host = hostsByHandle.get(handle);
  if (host?.lockstep === undefined)
    throw new NotReadyError(`${host?.product.name} on '${handle.name}' has not started yet; await its 'ready' first`);
  return host.lockstep;
}

/** Call it before the host has started. */
export function startFrom(handle: HostHandle<unknown>, image: unknown): void {
  const host = hostsByHandle.get(handle);
  if (host !== undefined) host.image = image;
}

async function startOf(
  { product, image }: Host,
  schema: Schema | undefined,
  place: Place,
  running: RunningProcess,
): Promise<Start<unknown>> {
  if (image !== undefined) return { image };
  if (!isProgram(schema)) return { scripts: product.scriptsOf(schema, place, running.caveat) };
  const migration = await migrated(product, schema, place);
  running.realServers.keep(migration.answers);
  for (const caveat of migration.caveats) running.caveat(caveat);
  return { image: migration.image };
}

async function begin(host: Host, schema: Schema | undefined, place: Place, running: RunningProcess): Promise<Lockstep> {
  const { inRealTime } = running.ambient;
  if (inRealTime === undefined) throw new Error('this simulation cannot wait for real work');
  const start = await inRealTime(() => startOf(host, schema, place, running)).catch((error: unknown) => {
    if (isServerError(error)) running.realServers.abort(error);
    throw error;
  });
  const lockstep = new Lockstep(host.product, running);
  lockstep.ask('begin', start);
  return lockstep;
}

/**
 * @param directory of the file that has called the function of the product
 * @param methodsOf those of the handle besides `ready`
 */
export function lockstepProgram<Methods extends object>(
  product: Product,
  options: LockstepOptions,
  directory: string,
  methodsOf: (handle: HostHandle<unknown>) => Methods,
): ServerProgram<Methods & { readonly ready: Promise<void> }> {
  const { maker } = product;
  checkOptions(`${maker}()`, options, OPTIONS);
  const { port = product.port, schema } = options;
  checkSchema(schema, maker);
  const hosts = new Map<string, Host>();

  const program = async (): Promise<void> => {
    const running = currentProcess(`${maker}()`);
    running.failRunOnError();
    const name = running.platform.node;
    const host = hosts.get(name) ?? { product };
    hosts.set(name, host);
    if (host.lockstep?.process.names !== running.names)
      host.lockstep = await begin(host, schema, { maker, directory, host: name, port }, running);
    new Sessions(product, host.lockstep, running).listen(port);
  };

  return Object.assign(program, {
    product: product.name,
    methodsOf(handle: HostHandle<unknown>): Methods & { readonly ready: Promise<void> } {
      const host: Host = { product };
      hosts.set(handle.name, host);
      hostsByHandle.set(handle, host);
      return {
        ...methodsOf(handle),
        // If the server resolved it, the caller would go on as that host, and lose its timers and connections in a crash.
        get ready() {
          return host.lockstep === undefined ? handle.listening(port) : Promise.resolve();
        },
      };
    },
  });
}
