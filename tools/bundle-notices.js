/** A bundle that contains other people's packages begins with their licences. They are taken from its inputs, so none can be forgotten. */
import { mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { build } from 'esbuild';

const PACKAGE_DIRECTORY = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/;
const LEADING_COMMENTS = /^(?:\/\/.*\n|\n)+/;

/** Some packages have their licence only in the README, or name nothing but an author. */
function licenceIn(directory, author) {
  const textOf = (pattern) => {
    const name = readdirSync(directory).find((one) => pattern.test(one));
    return name && readFileSync(join(directory, name), 'utf8');
  };
  return textOf(/^licen[cs]e/i) ?? /^Copyright [^]*?SOFTWARE\.$/m.exec(textOf(/^readme/i))?.[0] ?? `Copyright ${author}`;
}

/** @param {string[]} files those of the package that are bundled. One may have another author, whom its first lines name. */
function noticeOf(directory, files) {
  const { name, version, author, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  const headers = files.map((file) => LEADING_COMMENTS.exec(readFileSync(file, 'utf8'))?.[0] ?? '');
  const texts = [licenceIn(directory, author), ...headers.filter((header) => header.includes('Copyright'))];
  return `/*! ${name} ${version}, ${license} licence\n${texts.map((text) => text.trim()).join('\n\n')}\n*/\n`;
}

/** @param {import('esbuild').BuildOptions & { absWorkingDir: string }} options */
export async function bundleWithNotices(options) {
  const { outputFiles, metafile } = await build({ ...options, write: false, metafile: true });
  // esbuild follows links, such as a linked `node_modules`, before it makes paths relative.
  const base = realpathSync(options.absWorkingDir);
  const whole = (path) => resolve(base, path);
  for (const [path, { inputs }] of Object.entries(metafile.outputs)) {
    const packages = new Map();
    for (const [file, { bytesInOutput }] of Object.entries(inputs)) {
      const directory = PACKAGE_DIRECTORY.exec(file)?.[0];
      if (directory !== undefined && bytesInOutput > 0) packages.set(directory, [...(packages.get(directory) ?? []), whole(file)]);
    }
    const notices = [...packages].map(([directory, files]) => noticeOf(whole(directory), files));
    mkdirSync(dirname(whole(path)), { recursive: true });
    writeFileSync(whole(path), notices.join('') + outputFiles.find((output) => output.path === whole(path)).text);
  }
}
