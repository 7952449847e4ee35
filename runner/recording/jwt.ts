/** Finds the JWTs in the text of a recorded request. */

/** Its group is the payload. */
export const JWT = /\beyJ[\w-]+\.(eyJ[\w-]+)\.[\w-]*/g;

export const claimsOf = (payload: string): string => Buffer.from(payload, 'base64url').toString();
