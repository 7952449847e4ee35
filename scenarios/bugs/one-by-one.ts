/** For bugs of single claims: claims that arrive together run at the same time, each in transactions of its own. */
import type { ClaimActors, ClaimRequest, ClaimResult } from '../../src/kelpie/ownership/claims.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';

type Runtime = Parameters<ClaimActors>[0];
export type ClaimActor = (runtime: Runtime, request: ClaimRequest) => Promise<ClaimResult>;

export const oneByOne =
  (claim: ClaimActor): ClaimActors =>
  (runtime, requests) =>
    Promise.all(requests.map((request) => claim(runtime, request).catch(KelpieError.from)));

/** The correct claim of one actor. */
export const single =
  (claim: ClaimActors): ClaimActor =>
  async (runtime, request) => {
    const [result] = await claim(runtime, [request]);
    if (result === undefined || result instanceof KelpieError) throw result ?? new Error(`the claim of ${request.actor.key} has no result`);
    return result;
  };
