/** Values in the source of a draft. */
import { sep } from 'node:path';

/** As a literal in single quotes. */
export const quoted = (text: string): string => `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
export const near = (path: string): string => quoted(`./${path.replaceAll(sep, '/')}`);
