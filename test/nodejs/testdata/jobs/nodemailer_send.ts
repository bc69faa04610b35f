import { task } from "windrow";
import nodemailer from "nodemailer";
const transport = nodemailer.createTransport({ host: "127.0.0.1", port: 25102 });
export default task(
  "run",
  { connections: ["mail"] },
  async () =>
    (
      await transport.sendMail({
        from: "a@example.com",
        to: "b@example.com",
        subject: "Grüße",
        text: "Hé",
        messageId: "<1@x>",
        date: new Date(0),
      })
    ).accepted,
);
