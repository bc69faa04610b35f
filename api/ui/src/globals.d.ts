// Access to the source text of JSON, which older browsers and TypeScript's library lack.
interface JSON {
  rawJSON?(text: string): { rawJSON: string };
  isRawJSON?(value: unknown): boolean;
}
