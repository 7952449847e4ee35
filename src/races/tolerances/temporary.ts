/**
 * What exists only during a request may stay behind after a kill. Such a file is not compared, and each store lets such a key expire.
 *
 * Needed by: a service that writes an upload to a temporary file, and then renames it.
 * Must not hide: the renamed file without its row.
 */
import { type Fact, sourcesOf } from '../facts.js';
import { unique } from '../judge/paths.js';
import type { AppStep, Message, Result } from '../observation.js';
import { fileSource } from '../sources.js';
import type { Tolerance } from './tolerance.js';

interface SentAlone {
  readonly result: Result;
  readonly steps: readonly AppStep[];
  readonly state: readonly Fact[];
}

/** The sources that exist only during a request, such as locks and temporary files. A count that one request takes up and back to zero is a lock too. */
export function transientOf(requests: readonly SentAlone[], base: readonly Fact[]): readonly string[] {
  const mayExpire = ({ verb, keys, collections }: Message): boolean => (keys.length > 0 || collections !== undefined) && verb !== 'expire';
  const writtenBy = ({ result }: SentAlone): readonly string[] => result.messages.filter(mayExpire).flatMap(({ writes }) => [...writes]);
  const isZero = ([, , traits]: Fact): boolean => traits?.isZero === true;
  const releasedBy = (one: SentAlone): readonly string[] => {
    const written = writtenBy(one);
    return sourcesOf(one.state.filter(isZero)).filter((source) => written.indexOf(source) < written.lastIndexOf(source));
  };
  const released = requests.flatMap(releasedBy);
  const isReleased = (fact: Fact): boolean => isZero(fact) && released.includes(fact[0]);
  const lasting = sourcesOf([...base, ...requests.flatMap(({ state }) => state)].filter((fact) => !isReleased(fact)));

  const files = requests.flatMap(({ steps }) => steps.filter(({ kind }) => kind === 'disk')).map(({ object }) => fileSource(`/${object}`));
  return unique([...requests.flatMap(writtenBy), ...files]).filter((source) => !lasting.includes(source));
}

export const temporary: Tolerance = {
  id: 'temporary',
  omitsFile: (source, { transient }) => (transient.includes(source) ? { what: source, why: 'it is a temporary file' } : undefined),
};
