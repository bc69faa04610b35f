import { client } from './client.svelte.js';
import { sse } from './sse.js';

/**
 * follow streams the log and the progress of a task from its start to its end.
 * If the connection to the node is lost, it continues at the same position.
 * lost receives the message of the error, and an empty one after each connection.
 */
export async function follow(id, signal, { text, progress, lost }) {
  let last = '';
  for (let wait = 250; ; wait = Math.min(wait * 2, 5000)) {
    try {
      const headers = { Accept: 'text/event-stream', ...(last && { 'Last-Event-ID': last }) };
      const answer = await client.fetch(`tasks/${encodeURIComponent(id)}/logs`, {
        query: { follow: true },
        headers,
        signal,
      });
      lost('');
      for await (const m of sse(answer.body)) {
        if (signal.aborted) return;
        wait = 125;
        if (m.id) last = m.id;
        if (!m.data) continue;
        const news = JSON.parse(m.data);
        if (m.type === 'log') text(news.text);
        else if (m.type === 'progress') progress(news.progress);
        else if (m.type === 'end') return;
      }
    } catch (fault) {
      if (signal.aborted) return;
      lost(fault.message);
      if (fault.status >= 400 && fault.status < 500) return; // another request would fail too
    }
    await new Promise((done) => setTimeout(done, wait));
    if (signal.aborted) return;
  }
}
