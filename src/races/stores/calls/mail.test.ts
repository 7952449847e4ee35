import { expect, test } from 'vitest';
import { callFacts } from './call-facts.js';
import { callsIn } from './calls.js';
import { mailsIn } from './mail.js';
import { callProtocol } from './protocol.js';

const mail = (headers: string) =>
  `MAIL FROM:<shop@a.example>\r\nRCPT TO:<ann@b.example>\r\nrcpt to:<ben@b.example> NOTIFY=NEVER\r\nDATA\r\n${headers}\r\n\r\nSubject: quoted\r\n..\r\n.\r\n`;
const session = (...mails: string[]) => Buffer.from(`EHLO shop\r\n${mails.join('')}`);

test('a mail has its recipients and subject, once it is complete', () => {
  const bytes = session(mail('Message-ID: <1@a>\r\nSubject: Your\r\n order'));
  expect(mailsIn(bytes)).toEqual([{ to: ['ann@b.example', 'ben@b.example'], subject: 'Your order', messageId: '<1@a>' }]);
  expect(mailsIn(bytes.subarray(0, -1))).toEqual([]);
  expect(mailsIn(bytes.subarray(5))).toEqual([]);
});

test.each(['=?UTF-8?Q?Gr=C3=BC=C3=9Fe_=23?=\r\n =?UTF-8?Q?704370001?=', '=?utf-8?B?R3LDvMOfZQ==?= #704370001', 'Grüße #704370001'])(
  'the subject %j is decoded',
  (subject) => expect(mailsIn(session(mail(`Subject: ${subject}`)))[0]?.subject).toBe('Grüße #704370001'),
);

test('mails with one Message-ID count once', () => {
  const count = (...headers: string[]) =>
    callFacts(callsIn({ peer: 'mail', sent: [session(...headers.map(mail))], received: [], earlier: 0 })).facts.length;
  expect(count('Message-ID: <1@a>', 'Message-ID: <1@a>')).toBe(1);
  expect(count('Message-ID: <1@a>', 'Message-ID: <2@a>')).toBe(2);
  expect(count('Subject: hello', 'Subject: hello')).toBe(2);
});

test('the write that completes a mail is its only step, however the bytes are divided', () => {
  const bytes = session(mail('Subject: hello'));
  for (let cut = 'EHLO '.length; cut < bytes.length; cut++) {
    const reader = callProtocol('mail');
    const writes = [bytes.subarray(0, cut), bytes.subarray(cut), Buffer.from('QUIT\r\n')];
    expect(writes.map((one) => reader.sent(one).map(({ text }) => text))).toEqual([[], ['SMTP mail'], []]);
  }
});
