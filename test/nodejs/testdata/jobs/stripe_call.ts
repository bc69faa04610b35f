import { task } from "windrow";
import Stripe from "stripe";
const stripe = new Stripe("sk_test_x", { host: "127.0.0.1", port: 25100, protocol: "http" });
export default task(
  "run",
  { connections: ["api"] },
  async () => (await stripe.customers.create({ email: "a+b@example.com" })).email,
);
