/** Errors in the form of each service, so that its SDK recognizes them and retries as it would with AWS. */
import type { Attributes } from './fauxqs.js';

export interface AwsError {
  readonly status: number;
  readonly code: string;
  readonly message: string;
}

export interface ErrorResponse {
  readonly status: number;
  readonly headers: Attributes;
  readonly body: string;
}

/** https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html, and "Common Errors" in the references of SQS and SNS. */
export const throttled = (service: string): AwsError =>
  service === 's3'
    ? { status: 503, code: 'SlowDown', message: 'Please reduce your request rate.' }
    : { status: 400, code: 'ThrottlingException', message: 'Rate exceeded' };

export const internalError = (service: string): AwsError => ({
  status: 500,
  code: service === 's3' ? 'InternalError' : 'InternalFailure',
  message: 'We encountered an internal error. Please try again.',
});

export const EXPIRED: AwsError = { status: 403, code: 'AccessDenied', message: 'Request has expired' };

/** @param isJson whether the request has used the JSON protocol */
export function responseOf({ status, code, message }: AwsError, service: string, isJson: boolean): ErrorResponse {
  if (isJson) return { status, headers: { 'content-type': 'application/x-amz-json-1.0' }, body: JSON.stringify({ __type: code, message }) };
  const error = `<Error><Code>${code}</Code><Message>${message.replace(/[<&]/g, ' ')}</Message></Error>`;
  return { status, headers: { 'content-type': 'text/xml' }, body: service === 's3' ? error : `<ErrorResponse>${error}</ErrorResponse>` };
}
