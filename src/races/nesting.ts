/** How deeply JSON is nested. `JSON.parse` takes any depth, but comparing and copying values takes a frame of the stack for each level. */

/** Node 20 overflows its stack at about 1,750. */
export const DEPTH_MAX = 1_500;

/** A deeper response is refused. One between the two limits may have worked in a release, so it is compared as a string. */
export const RESPONSE_DEPTH_MAX = 2_500;

/** @param json valid JSON */
export function isTooDeep(json: string, depthMax = DEPTH_MAX): boolean {
  if (json.length <= 2 * depthMax) return false;
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const character = json[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += character === '\\' ? 1 : 0;
    else if (character === ']' || character === '}') depth--;
    else if ((character === '[' || character === '{') && ++depth > depthMax) return true;
  }
  return false;
}
