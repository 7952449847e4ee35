/** The handshake. With any user and password, a client becomes root of the private server. */
import { Fields } from '../packets.js';

const CAN = {
  nameDatabase: 1 << 3,
  compress: 1 << 5,
  sendFiles: 1 << 7,
  speakProtocol41: 1 << 9,
  useTls: 1 << 11,
  hashPassword: 1 << 15,
  sendSeveralStatements: 1 << 16,
  readSeveralResults: 1 << 17,
  usePlugins: 1 << 19,
  sendAttributes: 1 << 20,
  encodeHashLength: 1 << 21,
  omitEnds: 1 << 24,
  omitColumns: 1 << 25,
  compressWithZstd: 1 << 26,
  sendQueryAttributes: 1 << 27,
  useFactors: 1 << 28,
} as const;

/** These change the form of packets, or reach for files. */
const UNOFFERED =
  CAN.compress |
  CAN.sendFiles |
  CAN.sendAttributes |
  CAN.omitEnds |
  CAN.omitColumns |
  CAN.compressWithZstd |
  CAN.sendQueryAttributes |
  CAN.useFactors;

/** Capabilities, the largest packet, the character set and padding. A request for TLS has nothing else. */
const FIXED_BYTES = 32;
const CHARSET_AT = 8;
/** utf8mb4_0900_ai_ci. */
const DEFAULT_CHARSET = 255;
/** From the end of the server's version in its greeting. */
const GREETING = { salt: 4, saltEnd: 12, capabilities: 13, moreCapabilities: 18, moreSalt: 31, moreSaltEnd: 43 } as const;

export interface Login {
  readonly capabilities: number;
  readonly charset: number;
  /** Empty if it names none. */
  readonly database: string;
}

export const OWN_LOGIN: Login = {
  capabilities: CAN.speakProtocol41 | CAN.sendSeveralStatements | CAN.readSeveralResults,
  charset: DEFAULT_CHARSET,
  database: '',
};

export const allowsSeveralStatements = ({ capabilities }: Login): boolean => (capabilities & CAN.sendSeveralStatements) !== 0;

const afterVersion = (greeting: Buffer): number => greeting.indexOf(0, 1) + 1;

export const threadIn = (greeting: Buffer): number => greeting.readUInt32LE(afterVersion(greeting));

/** The same in every run. TLS is offered, since that of the simulation encrypts nothing. */
export function greetingFor(session: number, real: Buffer): Buffer {
  const greeting = Buffer.from(real);
  const rest = greeting.subarray(afterVersion(real));
  rest.writeUInt32LE(session);
  rest.fill('s', GREETING.salt, GREETING.saltEnd).fill('s', GREETING.moreSalt, GREETING.moreSaltEnd);
  rest.writeUInt16LE((rest.readUInt16LE(GREETING.capabilities) & ~UNOFFERED) | CAN.useTls, GREETING.capabilities);
  rest.writeUInt16LE(rest.readUInt16LE(GREETING.moreCapabilities) & ~(UNOFFERED >> 16), GREETING.moreCapabilities);
  return greeting;
}

export const asksForTls = (payload: Buffer): boolean => payload.length === FIXED_BYTES;

export function loginIn(payload: Buffer): Login {
  const capabilities = new Fields(payload).integer(4);
  const fields = new Fields(payload, FIXED_BYTES);
  // The user, and the hash of the password.
  fields.terminatedString();
  if ((capabilities & (CAN.hashPassword | CAN.encodeHashLength)) === 0) fields.terminatedString();
  else fields.encodedString();
  return {
    capabilities,
    charset: payload[CHARSET_AT] ?? 0,
    database: (capabilities & CAN.nameDatabase) === 0 ? '' : fields.terminatedString(),
  };
}

export function databaseOfChangeUser(payload: Buffer): string {
  const fields = new Fields(payload, 1);
  fields.terminatedString();
  fields.encodedString();
  return fields.terminatedString();
}

export function loginAsRoot({ capabilities, charset, database }: Login): Buffer {
  const fixed = Buffer.alloc(FIXED_BYTES);
  fixed.writeInt32LE((capabilities & ~(UNOFFERED | CAN.useTls)) | CAN.nameDatabase | CAN.hashPassword | CAN.usePlugins);
  fixed.writeUInt8(charset, CHARSET_AT);
  return Buffer.concat([fixed, Buffer.from(`root\0\0${database}\0caching_sha2_password\0`)]);
}
