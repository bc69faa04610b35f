import { task } from "windrow";
import { PDFDocument } from "pdf-lib";
import { z } from "zod";
const Invoice = z.object({ to: z.email(), total: z.coerce.number() });
export default task("run", async () => {
  const invoice = Invoice.parse({ to: "a@example.com", total: "12.5" }),
    pdf = await PDFDocument.create({ updateMetadata: false });
  pdf.addPage().drawText(invoice.to + invoice.total);
  const bytes = await pdf.save();
  return [bytes.length, bytes.reduce((sum, byte) => (sum * 31 + byte) >>> 0)];
});
