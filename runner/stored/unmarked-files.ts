/** Up to 0.11.0, only cases, storms and shards had the mark of `reports/own-mark.ts`. The other files are known by their content. */

const PATTERNS: Readonly<Record<string, RegExp>> = {
  'report of a storm':
    /^\{\s*(?:"origin":\s*\{[^}]*\},\s*)?"scenarios":\s*\[(?:\],\s*"(?:chosenBySeed|profile)"|\s*\{\s*"id":\s*"[^"]*",\s*"seeds":\s*\d+,\s*"failed")/,
  'report of races': /^\{\s*"file":\s*"[^"]*",\s*"seed":[^,]*,\s*"verdict":/,
  results: /^\{"results":\[(?:\],"visits"|\{"position")/,
  inputs: /^\{"(?:file|variable) /,
  junit: /^<\?xml.*\s*<testsuites>\s*<testsuite name="kelpie-dst (?:storm|races)"/,
  page: /^<!doctype html>\s*<html lang="en">\s*<head>\s*<meta charset="utf-8">\s*<meta [^>]*"default-src &#39;none&#39;; style-src &#39;sha256-/,
  script: /^\/\/ Repeats a race on a real server\. /,
  'trace module': /\\\* (?:The observations of a run, as a trace of the spec above|the instance that is followed)/,
};

export const isOfEarlierRelease = (text: string): boolean => Object.values(PATTERNS).some((pattern) => pattern.test(text));
