/** What a project's own build makes of a module. A compiler with plugins can give TypeScript a meaning that the loader does not know. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { library } from './libraries.js';
import { projectFolder } from './project-folder.js';
import { isTyped } from './resolution.js';

const USUAL_DIRECTORIES = ['dist', 'build', 'lib', 'out'];

function outDirOf(source: string, name: string): readonly string[] {
  try {
    const found = library('get-tsconfig').getTsconfig(dirname(source), name);
    const outDir = found?.config.compilerOptions?.outDir;
    return found === null || outDir === undefined ? [] : [resolve(dirname(found.path), outDir)];
  } catch {
    return [];
  }
}

/** Undefined for JavaScript, and if the project is not built. Both paths are absolute. */
export function builtFileOf(source: string): string | undefined {
  if (!isTyped(source)) return undefined;
  const project = projectFolder(dirname(source));
  const declared = ['tsconfig.build.json', 'tsconfig.json'].flatMap((name) => outDirOf(source, name));
  const segments = relative(project, source)
    .replace(/\.\w+$/, '')
    .split(sep);
  // A compiler leaves out the directories that all sources share.
  const names = segments.flatMap((_segment, at) => ['.js', '.mjs', '.cjs'].map((ending) => join(...segments.slice(at)) + ending));
  return [...declared, ...USUAL_DIRECTORIES]
    .flatMap((directory) => names.map((name) => resolve(project, directory, name)))
    .find(existsSync);
}

function buildCommandOf(project: string): string {
  try {
    const { scripts = {} } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')) as { scripts?: Record<string, string> };
    const name = 'build' in scripts ? 'build' : Object.keys(scripts).find((one) => /^(?:build|compile)\b/.test(one));
    return name === undefined ? 'npx tsc --sourceMap' : `npm run ${name}`;
  } catch {
    return 'npx tsc --sourceMap';
  }
}

/** For an app that does not start. Undefined for JavaScript. @param directory that of the description */
export function buildAdviceFor(source: string, directory: string): string | undefined {
  if (!isTyped(source)) return undefined;
  const built = builtFileOf(source);
  const app = built === undefined ? "'app' to the built module" : `app: './${relative(directory, built).replaceAll(sep, '/')}'`;
  const command = buildCommandOf(projectFolder(dirname(source)));
  return `If it starts only after its own build, run '${command}' and set ${app}. With source maps, reports still name the source files.`;
}
