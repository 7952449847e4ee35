/** The errors with which Redis 7.0 rejects commands for a while, and the flags that decide which commands get them. */
import { NEED_MEMORY } from './eviction.js';

export const LOADING = 'LOADING Redis is loading the dataset in memory';
export const READ_ONLY = "READONLY You can't write against a read only replica.";
export const BUSY = 'BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.';

const OTHER_WRITES =
  /del$|^unlink|rem(?:range|$)|pop|trim$|^p?expire(?:at)?$|^persist|^rename|^getex|^smove|^flush|^x(?:ack|.*claim|readgroup|group)/;
const WHILE_LOADING =
  /^(?:auth|command|discard|echo|exec|hello|info|multi|p?(?:un)?subscribe|publish|quit|reset|select|time|(?:un)?watch|(?:client|config|pubsub)\|.*)$/;
const WHILE_BUSY = /^(?:auth|discard|hello|multi|quit|reset|(?:un)?watch)$/;

/** Names are in lower case, with `|` before a subcommand. A script is no write: each of its commands counts by itself. */
export const isWrite = (name: string): boolean => NEED_MEMORY.has(name) || OTHER_WRITES.test(name);
export const runsWhileLoading = (name: string): boolean => WHILE_LOADING.test(name);
export const runsWhileBusy = (name: string): boolean => WHILE_BUSY.test(name);
