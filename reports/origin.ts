/** What a seed or a case belongs to. With other code, the same seed gives another run. */

export interface Origin {
  /** Of kelpie-dst. */
  readonly version: string;
  /** The commit that was checked out where the command ran. Absent outside a Git repository. */
  readonly commit?: string | undefined;
  /** Tracked files differed from that commit. */
  readonly modified?: true | undefined;
}

/** Enough for `git checkout` in the largest repositories. */
const COMMIT_DIGITS = 12;

/** Such as `kelpie-dst 0.6.0, commit 959c4da4e1f0 with changes`. */
export function originText({ version, commit, modified }: Origin): string {
  if (commit === undefined) return `kelpie-dst ${version}`;
  return `kelpie-dst ${version}, commit ${commit.slice(0, COMMIT_DIGITS)}${modified === true ? ' with changes' : ''}`;
}

/** Like `originText`, for stored data, which has had an origin since 0.6.0. */
export const storedOriginText = (origin: Origin | undefined): string =>
  origin === undefined ? 'kelpie-dst 0.5.0 or earlier' : originText(origin);
