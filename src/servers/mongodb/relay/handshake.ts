/** Answers what a driver sends about its connection: hello, the login and heartbeats. The real server sees none of it. */
import type { Binary } from 'bson';
import type { Moment } from '../../lockstep/relay.js';
import { bson } from '../bson.js';
import type { ClientSettings } from '../client-settings.js';
import { type Command, nameOf, type Reply } from '../commands.js';
import { Scram } from './scram.js';

const MECHANISMS = ['SCRAM-SHA-1', 'SCRAM-SHA-256'];
/** What the real server says about itself. */
const LIMITS = [
  'maxBsonObjectSize',
  'maxMessageSizeBytes',
  'maxWriteBatchSize',
  'logicalSessionTimeoutMinutes',
  'minWireVersion',
  'maxWireVersion',
];
/** A driver that is given a version of the topology waits for its changes, as in production. It never changes. */
const PROCESS_ID = '000000000000000000000001';
const UNKNOWN_PASSWORD =
  "a client logs in with a password that the server cannot learn from it. Use version 6.4 or later of the driver, put the whole URL into a variable of the client's env, or remove the credentials";

const textOf = ({ payload }: Command): string => (payload as Binary).toString('utf8');

const exchange = (text: string, done: boolean): Reply => ({
  conversationId: 1,
  done,
  payload: new (bson().Binary)(Buffer.from(text)),
  ok: 1,
});

/** Those of one connection. */
export class Handshake {
  settings: ClientSettings = { passwords: [] };
  readonly #number: number;
  readonly #address: string;
  readonly #real: Reply;
  #scram: Scram | undefined;

  /** @param real the reply of the real server to `hello` */
  constructor(number: number, address: string, real: Reply) {
    this.#number = number;
    this.#address = address;
    this.#real = real;
  }

  /** Undefined for any other command. */
  replyTo(command: Command, moment: Moment): Reply | undefined {
    switch (nameOf(command)) {
      case 'hello':
      case 'isMaster':
        return this.hello(command, moment);
      case 'saslStart':
        return this.#challenge(command);
      case 'saslContinue':
        return this.#verify(command);
      case 'authenticate':
      case 'logout':
      case 'ping':
      case 'endSessions':
      case 'refreshSessions':
        return { ok: 1 };
      default:
        return undefined;
    }
  }

  hello(command: Command, { wallMicros }: Moment): Reply {
    return {
      ...(command['helloOk'] === true && { helloOk: true }),
      ...('saslSupportedMechs' in command && { saslSupportedMechs: MECHANISMS }),
      [nameOf(command) === 'hello' ? 'isWritablePrimary' : 'ismaster']: true,
      secondary: false,
      setName: this.settings.replicaSet ?? 'rs0',
      setVersion: 1,
      topologyVersion: { processId: new (bson().ObjectId)(PROCESS_ID), counter: bson().Long.ZERO },
      hosts: [this.#address],
      primary: this.#address,
      me: this.#address,
      localTime: new Date(wallMicros / 1_000),
      connectionId: this.#number,
      ...Object.fromEntries(LIMITS.map((name) => [name, this.#real[name]])),
      readOnly: false,
      ok: 1,
    };
  }

  #challenge(command: Command): Reply {
    const mechanism = String(command['mechanism']);
    if (!MECHANISMS.includes(mechanism))
      throw new Error(`a client logs in with ${mechanism}, which is not supported; remove its authMechanism`);
    this.#scram = new Scram(mechanism, textOf(command));
    return exchange(this.#scram.challenge, false);
  }

  #verify(command: Command): Reply {
    const verifier = this.#scram?.verifier(textOf(command), this.settings.passwords);
    if (verifier === undefined) throw new Error(UNKNOWN_PASSWORD);
    return exchange(verifier, true);
  }
}
