/** What a response decides, as opposed to the amounts and ids that it reports. */
import { responseFacts, type Result } from '../observation.js';
import { leavesIn, unique } from './paths.js';

/** Its fields, with the values of its flags. */
export const flagsOf = (result: Result): string =>
  String(
    unique(
      leavesIn(responseFacts([result])).map(({ path, value }) =>
        typeof value === 'boolean' || value === null ? `${path}=${value}` : path,
      ),
    ),
  );

/** Its strings without digits, such as `full`. */
export const phrasesOf = (result: Result): string =>
  String(unique(leavesIn(responseFacts([result])).flatMap(({ value }) => (typeof value === 'string' && !/\d/.test(value) ? value : []))));
