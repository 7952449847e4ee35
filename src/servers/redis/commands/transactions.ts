/** Transactions. The connection keeps what is queued. */
import { command, type Commands } from '../command.js';
import { OK, ReplyError } from '../reply.js';

export const transactions: Commands = {
  MULTI: command(1, ({ session }) => {
    if (session.queued !== undefined) throw new ReplyError('ERR MULTI calls can not be nested');
    session.queued = [];
    return OK;
  }),
  EXEC: command(1, ({ session }) => {
    if (session.queued === undefined) throw new ReplyError('ERR EXEC without MULTI');
    return session.execute();
  }),
  DISCARD: command(1, ({ session }) => {
    if (session.queued === undefined) throw new ReplyError('ERR DISCARD without MULTI');
    session.discard();
    return OK;
  }),
  WATCH: command(-2, ({ args, db, session }) => {
    if (session.queued !== undefined) throw new ReplyError('ERR WATCH inside MULTI is not allowed');
    for (const key of args.rest()) session.watched.add(db, key);
    return OK;
  }),
  UNWATCH: command(1, ({ session }) => {
    session.watched.clear();
    return OK;
  }),
};
