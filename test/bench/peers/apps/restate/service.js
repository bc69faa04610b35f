import { serve, service } from "@restatedev/restate-sdk";

const jobs = service({
  name: "jobs",
  handlers: {
    add: async (_ctx, n) => n + 1,
    calls: async (ctx, n) => {
      for (let i = 0; i < 5; i++) n = await ctx.serviceClient(jobs).add(n);
      return n;
    },
    inline: async (ctx, n) => {
      for (let i = 0; i < 5; i++) n = await ctx.run(() => n + 1);
      return n;
    },
  },
});

serve({ services: [jobs], port: 9080 });
