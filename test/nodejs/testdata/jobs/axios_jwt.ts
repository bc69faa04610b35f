import { task } from "windrow";
import axios from "axios";
import jwt from "jsonwebtoken";

export default task("run", { connections: ["secure"] }, async () => {
  const token = jwt.sign({ iat: 1 }, "secret");
  return [jwt.verify(token, "secret"), (await axios.post("https://secure.test/echo", { token })).data];
});
