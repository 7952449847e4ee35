/** The values that the server would take from its own clock and randomness, for one command. */
import type { ObjectId, Timestamp } from 'bson';
import type { Caveat } from '../../../core/run.js';
import type { Moment } from '../../lockstep/relay.js';
import { bson } from '../bson.js';

const OBJECT_ID = { bytes: 12, randomAt: 4, randomBytes: 5, counterAt: 9, counterBytes: 3 };

/** A command that cannot be simulated. */
export class Refusal extends Error {
  constructor(what: string, remedy: string) {
    super(`${what} is not simulated; ${remedy}`);
  }
}

/** Like those of a server process, its ids share a random part and count up. */
export class IdSource {
  #random: number | undefined;
  #count = 0;

  objectId({ wallMicros, random }: Moment): ObjectId {
    const { bytes, randomAt, randomBytes, counterAt, counterBytes } = OBJECT_ID;
    this.#random ??= random;
    const id = Buffer.alloc(bytes);
    id.writeUInt32BE(Math.floor(wallMicros / 1e6));
    id.writeUIntBE(this.#random % 256 ** randomBytes, randomAt, randomBytes);
    id.writeUIntBE(++this.#count % 256 ** counterBytes, counterAt, counterBytes);
    return new (bson().ObjectId)(id);
  }

  timestamp({ wallMicros }: Moment): Timestamp {
    return new (bson().Timestamp)({ t: Math.floor(wallMicros / 1e6), i: ++this.#count });
  }
}

export class Pins {
  readonly caveats: Caveat[] = [];
  /** Whether the command depends on its moment. */
  isUsed = false;
  readonly #moment: Moment;
  readonly #ids: IdSource;

  constructor(moment: Moment, ids: IdSource) {
    this.#moment = moment;
    this.#ids = ids;
  }

  now(): Date {
    return new Date(this.#used().wallMicros / 1_000);
  }

  random(): number {
    return this.#used().random;
  }

  objectId(): ObjectId {
    return this.#ids.objectId(this.#used());
  }

  timestamp(): Timestamp {
    return this.#ids.timestamp(this.#used());
  }

  /** Notes something that may differ between two runs of one seed. @param why completes "A client uses WHAT, " */
  cannotPin(what: string, why: string): void {
    this.caveats.push({
      id: `mongodb/not-pinned/${what}`,
      text: `A client uses ${what}, ${why}. A seed may then give another run each time. A saved case still replays.`,
    });
  }

  #used(): Moment {
    this.isUsed = true;
    return this.#moment;
  }
}
