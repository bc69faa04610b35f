import { task } from "windrow";
import { Readable } from "node:stream";
import { GetObjectCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
const s3 = new S3Client({
  region: "us-east-1",
  endpoint: "http://127.0.0.1:25101",
  forcePathStyle: true,
  credentials: { accessKeyId: "x", secretAccessKey: "y" },
});
export default task("run", { connections: ["api", "lake"] }, async () => {
  const place = { Bucket: "bucket", Key: "video.mp4" },
    download = await fetch("http://127.0.0.1:25100/bytes?n=2000000");
  await s3.send(new PutObjectCommand({ ...place, Body: Buffer.from(await download.arrayBuffer()) }));
  const Body = Readable.from([Buffer.alloc(70000, 200), Buffer.from("end")]);
  await s3.send(new PutObjectCommand({ ...place, Key: "stream", Body, ContentLength: 70003 }));
  return (await (await s3.send(new GetObjectCommand(place))).Body!.transformToByteArray()).length;
});
