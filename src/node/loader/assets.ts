/** Imports of files that are no code, and of `data:` URLs, as esbuild treats them without configuration. */
import { posix } from 'node:path';
import { unescape } from 'node:querystring';

export type AssetType = 'text' | 'bytes' | 'css';

const BY_EXTENSION: Readonly<Record<string, AssetType>> = { '.txt': 'text', '.css': 'css' };
const DATA_URL = /^data:(?:text|application)\/(javascript|json)((?:;[^,]*)?),(.*)$/s;
const CSS_CLASS = /\.([a-z_][\w-]*)(?=[^{};]*\{)/gi;

/** Undefined for code. @param attribute the `type` of the import */
export const assetTypeOf = (path: string, attribute?: string): AssetType | undefined =>
  attribute === 'text' || attribute === 'bytes' ? attribute : BY_EXTENSION[posix.extname(path)];

/** A style sheet exports nothing, except that a CSS module has the names of its classes. */
export function assetValue(type: AssetType, path: string, content: Buffer): unknown {
  if (type === 'bytes') return new Uint8Array(content);
  const text = content.toString().replace(/^\uFEFF/, '');
  if (type === 'text') return text;
  const classes = path.endsWith('.module.css') ? [...text.matchAll(CSS_CLASS)] : [];
  return Object.fromEntries(classes.map(([, name]) => [name, `${posix.basename(path, '.module.css')}_${name}`]));
}

/** The content of a `data:` URL, with the extension of its type. Undefined for any other specifier. */
export function dataModule(specifier: string): { readonly extension: string; readonly source: string } | undefined {
  const [, type, parameters = '', data] = DATA_URL.exec(specifier) ?? [];
  if (data === undefined) return undefined;
  const source = parameters.endsWith(';base64') ? Buffer.from(data, 'base64').toString() : unescape(data);
  return { extension: type === 'json' ? '.json' : '.mjs', source };
}
