/** Imports in JavaScript that load here, as with tsx or a bundler, but not in Node. Without a caveat, a program that cannot start would pass. */
import { posix } from 'node:path';
import type { Caveat } from '../../core/run.js';
import type { WrittenImport } from './es-modules.js';
import type { JsonKeyword } from './module-text.js';
import type { Project } from './project.js';

/** A program that is written for a bundler has hundreds. */
export const LENIENT_IMPORTS_MAX = 5;

export const needsCompiler = (path: string): boolean => /\.(?:[cm]?ts|[jt]sx)$/.test(path);

/** Whether Node loads TypeScript depends on its version and flags. */
const IMPORTABLE = /(?:\.[cm]?[jt]s|\.json|\/\.?[^./]+)$/;

export interface Import extends WrittenImport {
  /** A package or a path, without a query. */
  readonly name: string;
  readonly from: string;
  /** The file that it leads to here. */
  readonly found: string;
}

/** For the second argument of `import()`. */
export function attributesOf(options: unknown): WrittenImport {
  const given = options as Partial<Record<JsonKeyword, { readonly type?: string }>> | undefined;
  const json = (['with', 'assert'] as const).find((keyword) => given?.[keyword]?.type === 'json') ?? '';
  return { json, type: given?.with?.type ?? '' };
}

function remedyOf(project: Project, { name, from, found, json, takesName }: Import): string | undefined {
  // Most imports end with the name of their file, and need no second search.
  const isExact = name.endsWith(found.slice(found.lastIndexOf('/'))) && /^[./]/.test(name);
  if (!isExact && project.resolve(name, from, 'exact') === undefined) return `name the file ${posix.basename(found)} in full`;
  if (!IMPORTABLE.test(found)) return `import no ${posix.extname(found)} file`;
  if (!found.endsWith('.json')) return undefined;
  if (json !== 'with') return "add `with { type: 'json' }`";
  return takesName?.() === true ? 'import only its default export' : undefined;
}

/** @param what the file does, such as `imports './a'` */
export const onlyBundled = (file: string, subject: string, what: string, remedy: string): Caveat => ({
  id: `import/${file}/${subject}`,
  text: `${file} ${what}, which loads here but not in Node. Unless the program runs through tsx or a bundler, ${remedy}.`,
});

/** Undefined if Node accepts the import, or if a compiler sees it first. */
export function lenientImport(project: Project, one: Import): Caveat | undefined {
  const remedy = needsCompiler(one.from) ? undefined : remedyOf(project, one);
  return remedy === undefined ? undefined : onlyBundled(one.from, one.name, `imports '${one.name}'`, remedy);
}
