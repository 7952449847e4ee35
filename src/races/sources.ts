/** The names under which state is compared and reported. Things that differ only by an id share one. */
const ID_LIKE = /[\w-]*\d[\w-]*|[\w-]{20,}/g;

export const patternOf = (name: string): string => name.replace(ID_LIKE, (part) => (/^v\d$/.test(part) ? part : '#'));

export const keySource = (key: string): string => `redis ${patternOf(key)}`;
export const fileSource = (path: string): string => `file ${path.replace(/[^/.]+/g, patternOf)}`;
export const callSource = (method: string, host: string, path: string): string =>
  `call ${method} ${host}${patternOf(path.split('?')[0] ?? '')}`;
export const readSource = (name: string): string => `read ${name}`;
export const responseSource = (name: string): string => `response ${name}`;

export const LOG_FILES: readonly string[] = ['file *.log', 'file */log/*', 'file */logs/*'];

export type SourceKind = 'table' | 'redis' | 'file' | 'call' | 'read' | 'response';

export const kindOf = (source: string): SourceKind =>
  (/^(redis|file|call|read|response) /.exec(source)?.[1] as SourceKind | undefined) ?? 'table';

/** JSON and forms become structures, so that their fields are compared one by one. */
export function structured(text: string, contentType = ''): unknown {
  if (contentType.includes('x-www-form-urlencoded')) return Object.fromEntries(new URLSearchParams(text));
  if (!contentType.includes('json') && !/^\s*[[{]/.test(text)) return text;
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** A name in its parts, so that a token in it is masked or renamed by itself. */
export const partsOf = (name: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    name
      .split(/[:/?&=]/)
      .filter(Boolean)
      .entries(),
  );
