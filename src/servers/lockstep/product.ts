/** Contract: what the simulated side of lockstep knows about a server. `relay.ts` has the real side. */
import type net from 'node:net';
import type { Caveat } from '../../core/run.js';
import type { Protocol } from '../../wire/protocol.js';
import type { SchemaFiles, SchemaOwner, Script } from '../schema/schema.js';

export interface Product {
  /** Such as `MySQL`. */
  readonly name: string;
  /** The function that users call, such as `mysql`. */
  readonly maker: string;
  readonly port: number;
  /** Of the module that exports this as `product`, for other threads. */
  readonly moduleUrl: URL;
  /** Of its `RelayModule`. */
  readonly relayUrl: URL;
  readonly protocol: Protocol;
  /** What a client gets before it is turned away, when the server has no connection left. */
  readonly tooManyConnections: Buffer;
  /** Of the first message of a client. Undefined until all of it has arrived. */
  messageLength(bytes: Buffer): number | undefined;
  /** What the relay must know of a client and no message says, as JSON. It goes with the first message of a connection. */
  settingsOf?(socket: net.Socket): object;
  /** The first message of a client without what differs between machines, so that saved answers fit it everywhere. */
  withoutMachine?(message: Buffer): Buffer;
  /** `DATABASE_URL` of a schema program. */
  urlOf(address: string): string;
  /** Reads real files. Throws UsageError. */
  scriptsOf(schema: string | SchemaFiles | undefined, owner: SchemaOwner, onCaveat: (caveat: Caveat) => void): readonly Script[];
}
