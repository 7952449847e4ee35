import type { Product } from '../lockstep/product.js';
import { scriptsOf } from '../schema/schema.js';
import { errorPayload, messageLength, packetsOf } from './packets.js';
import { MYSQL, mysqlProtocol } from './protocol.js';

/** The name of the database with the schema, until a client names another. */
export const MAIN_DATABASE = 'app';

export const product: Product = {
  name: MYSQL,
  maker: 'mysql',
  port: 3_306,
  moduleUrl: new URL('./product.js', import.meta.url),
  relayUrl: new URL('./relay/relay.js', import.meta.url),
  protocol: mysqlProtocol,
  tooManyConnections: packetsOf([errorPayload(1_040, '08004', 'Too many connections')]),
  messageLength,
  urlOf: (address) => `mysql://root@${address}/${MAIN_DATABASE}`,
  scriptsOf,
};
