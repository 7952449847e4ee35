/** MongoDB as the simulated side of lockstep knows it. */
import type { Product } from '../lockstep/product.js';
import { settingsOf } from './client-settings.js';
import { messageLength, withoutClient } from './messages.js';
import { MONGODB, mongodbProtocol } from './protocol.js';
import { DEFAULT_DATABASE, scriptsOf } from './schema.js';

export const product: Product = {
  name: MONGODB,
  maker: 'mongodb',
  port: 27_017,
  moduleUrl: new URL('./product.js', import.meta.url),
  relayUrl: new URL('./relay/relay.js', import.meta.url),
  protocol: mongodbProtocol,
  // The real server closes the connection without a message.
  tooManyConnections: Buffer.alloc(0),
  messageLength,
  settingsOf,
  withoutMachine: withoutClient,
  urlOf: (address) => `mongodb://${address}/${DEFAULT_DATABASE}`,
  scriptsOf,
};
