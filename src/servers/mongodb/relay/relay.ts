/** The relay of MongoDB. No command stays in the real server between two steps, so real time never decides which one goes on. */
import type { RelayModule } from '../../lockstep/relay.js';
import type { Script } from '../../schema/schema.js';
import type { ClientSettings } from '../client-settings.js';
import type { Image, MongodbRelay } from './contract.js';
import { Data } from './data.js';
import { Mongod } from './mongod.js';
import { Run } from './run.js';
import { imageOfScripts } from './scripts.js';

export const startRelay = (async (): Promise<MongodbRelay> => {
  const server = await Mongod.start();
  const data = new Data(server);
  /** By the scripts that have made them. */
  const images = new Map<string, Image>();
  let run = new Run(server, data, []);
  let saved: Image = [];

  async function imageOf(scripts: readonly Script[]): Promise<Image> {
    if (scripts.length === 0) return [];
    const key = JSON.stringify(scripts);
    const image = images.get(key) ?? (await imageOfScripts(scripts, server, data));
    images.set(key, image);
    return image;
  }

  return {
    async begin(start) {
      await run.endSessions();
      saved = 'image' in start ? start.image : await imageOf(start.scripts);
      await data.reset(saved);
      run = new Run(server, data, saved);
    },
    open: (session, address) => run.open(session, address),
    send: (session, message, moment, settings) =>
      run.send(session, Buffer.from(message, 'latin1'), moment, settings as ClientSettings | undefined),
    close: (session) => run.close(session),
    expire: (timer, moment) => run.expire(timer, moment),
    crash: () => run.endSessions(),
    image: () => data.image(),
    direct: (json, database, moment) => run.direct(json, database, moment),
    hasOpenTransaction: async () => run.hasOpenTransaction,
    changes: () => data.changes(),
    restore(image) {
      saved = image ?? saved;
      return run.restore(saved);
    },
    abortOrphans: () => run.abortOrphans(),
    overlap: async () => run.overlap(),
  };
}) satisfies RelayModule['startRelay'];
