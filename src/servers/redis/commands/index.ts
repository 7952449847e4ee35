/** Every command of the server. */
import type { Commands } from '../command.js';
import { clients } from './clients.js';
import { connection } from './connection.js';
import { hashes } from './hashes.js';
import { keys } from './keys.js';
import { lists } from './lists.js';
import { publishSubscribe } from './publish-subscribe.js';
import { scripts } from './scripts.js';
import { sets } from './sets.js';
import { sortedSets } from './sorted-sets.js';
import { streams } from './streams.js';
import { strings } from './strings.js';
import { transactions } from './transactions.js';

export const COMMANDS: Commands = {
  ...connection,
  ...clients,
  ...keys,
  ...strings,
  ...hashes,
  ...lists,
  ...sets,
  ...sortedSets,
  ...transactions,
  ...publishSubscribe,
  ...scripts,
  ...streams,
};
