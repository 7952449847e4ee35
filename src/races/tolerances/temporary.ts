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

/** A directory with a generated name, as from `mkdtemp`, and what is in it. Six random characters may lack a digit, which `#` needs. */
const IN_GENERATED_DIRECTORY = /^(file \/.+\/)(?:[^/]*#[^/]*|[^/]*[A-Z][a-zA-Z]{0,5})\/.+/;

/** Where requests make their scratch directories. Other requests and other seeds put other names there. */
function scratchPlacesOf(files: readonly string[], lasting: readonly string[]): readonly string[] {
  const places = files.flatMap((file) => IN_GENERATED_DIRECTORY.exec(file)?.[1] ?? []);
  return places.filter((place) => !lasting.some((source) => source.startsWith(place)));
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
  return unique([...requests.flatMap(writtenBy), ...files, ...scratchPlacesOf(files, lasting)]).filter(
    (source) => !lasting.includes(source),
  );
}

export const temporary: Tolerance = {
  id: 'temporary',
  omitsFile(source, { transient }) {
    const what = transient.find((one) => one === source || (one.endsWith('/') && source.startsWith(one)));
    return what === undefined ? undefined : { what, why: 'it is a temporary file' };
  },
};
