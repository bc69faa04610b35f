import { task } from "windrow";
import Stripe from "stripe";
const stripe = new Stripe("sk_test_x"),
  header = "t=1,v1=8ac528c50336bdbe6b377cf18940f0485e35abc10358718352ee087e5928f2e9";
export default task(
  "run",
  async () =>
    (await stripe.webhooks.constructEventAsync('{"id":"evt_1","object":"event"}', header, "whsec_x", 1e10)).id,
);
