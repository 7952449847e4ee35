/** A payment service with Mongoose. Clients repeat a payment until they get a response, so each payment has an id. */
import http from 'node:http';
import { json } from 'node:stream/consumers';
import mongoose from 'mongoose';

const Wallet = mongoose.model('Wallet', new mongoose.Schema({ _id: String, cents: Number }));
const Payment = mongoose.model('Payment', new mongoose.Schema({ _id: String, wallet: String, cents: Number }, { timestamps: true }));

function pay({ id, wallet, cents }) {
  return mongoose.connection.transaction(async (session) => {
    if (await Payment.exists({ _id: id }).session(session)) return 200;
    const charged = await Wallet.updateOne({ _id: wallet, cents: { $gte: cents } }, { $inc: { cents: -cents } }, { session });
    if (charged.matchedCount === 0) return 402;
    // With `BUG=1` the session is forgotten, so the payment stays if its transaction does not commit.
    await Payment.create([{ _id: id, wallet, cents }], process.env.BUG === '1' ? {} : { session });
    return 201;
  });
}

async function respond(request, response) {
  response.statusCode = await json(request)
    .then(pay)
    .catch(() => 500);
  response.end();
}

await mongoose.connect(process.env.DATABASE_URL);
http.createServer((request, response) => void respond(request, response)).listen(80);
