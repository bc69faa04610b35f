import { task, sleep } from "windrow";
import { Resend } from "resend";
const resend = new Resend("re_x", { baseUrl: "http://127.0.0.1:25100" });
const send = async (subject: string) => {
  const { data, error } = await resend.emails.send({
    from: "a@example.com",
    to: "b@example.com",
    subject,
    html: "<p>Hi</p>",
  });
  return data ?? error;
};
export default task("run", { connections: ["api"] }, async () => {
  const first = await send("Welcome");
  await sleep("3s");
  return [first, await send("Tips")];
});
