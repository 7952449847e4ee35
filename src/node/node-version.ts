/** The versions of Node that the package supports. It imports nothing, so that a program can ask before it loads code for newer ones. */

export const NODE_MAJOR_MIN = 26;

/** Undefined for a supported version. @param version as `process.versions.node` has it */
export function whyUnsupported(version: string): string | undefined {
  if (Number.parseInt(version, 10) >= NODE_MAJOR_MIN) return undefined;
  return `this is Node.js ${version}, and kelpie-dst needs ${NODE_MAJOR_MIN} or later; install a newer Node.js`;
}
