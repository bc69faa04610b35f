import { task } from "windrow";
import { SignJWT } from "jose";
export default task("run", () =>
  new SignJWT({ sub: "1" }).setProtectedHeader({ alg: "HS256" }).sign(new TextEncoder().encode("k".repeat(32))),
);
