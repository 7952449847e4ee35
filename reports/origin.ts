/** What a seed or a case belongs to. With other code, the same seed gives another run. */

export interface Origin {
  /** Of kelpie-dst. */
  readonly version: string;
  /** The commit that was checked out where the command ran. Absent outside a Git repository. */
  readonly commit?: string | undefined;
  /** Tracked files differed from that commit. */
  readonly modified?: true | undefined;
  /** The version of Node, such as `24.12.0`. Like the next two, it is absent if it was not recorded. */
  readonly node?: string | undefined;
  /** As in `process.platform`. */
  readonly platform?: string | undefined;
  /** As in `process.arch`. */
  readonly arch?: string | undefined;
}

/** Enough for `git checkout` in the largest repositories. */
const COMMIT_DIGITS = 12;

const commitText = ({ commit, modified }: Origin): string | undefined =>
  commit && `commit ${commit.slice(0, COMMIT_DIGITS)}${modified === true ? ' with changes' : ''}`;

/** Each is undefined for an origin that does not say. */
const PARTS: readonly ((origin: Origin) => string | undefined)[] = [
  ({ version }) => `kelpie-dst ${version}`,
  commitText,
  ({ node }) => node && `Node ${node}`,
  ({ platform, arch }) => platform && `${platform} ${arch}`,
];

/** Such as `kelpie-dst 1.2.3, commit 959c4da4e1f0 with changes, Node 24.12.0, linux x64`. */
export const originText = (origin: Origin): string => PARTS.flatMap((part) => part(origin) ?? []).join(', ');

/** Such as `Node 24.12.0 instead of Node 26.1.0`, for each part that both name. */
export function originDifferences(before: Origin, now: Origin): readonly string[] {
  return PARTS.flatMap((part) => {
    const earlier = part(before);
    const current = part(now);
    return earlier === undefined || current === undefined || earlier === current ? [] : `${current} instead of ${earlier}`;
  });
}

/** Like `originText`, for stored data, which may have none. */
export const storedOriginText = (origin: Origin | undefined): string =>
  origin === undefined ? 'an earlier version of kelpie-dst' : originText(origin);
