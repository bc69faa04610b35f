import { task } from "windrow";
import { ListObjectsV2Command, S3Client } from "@aws-sdk/client-s3";

const s3 = new S3Client({
  region: "us-east-1",
  endpoint: "http://127.0.0.1:25101",
  forcePathStyle: true,
  credentials: { accessKeyId: "x", secretAccessKey: "y" },
});

export default task("run", { connections: ["lake"] }, async () => {
  return (await s3.send(new ListObjectsV2Command({ Bucket: "bucket" }))).Contents;
});
