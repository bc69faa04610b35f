import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cronText } from '../src/base/cron.js';

test('common cron expressions are said in words, others stay', () => {
  const texts = {
    '0 * * * *': 'every hour',
    '5 * * * *': 'every hour at :05',
    '*/15 * * * *': 'every 15 minutes',
    '0 2 * * *': 'every day at 02:00',
    '@daily': 'every day at 00:00',
    '30 9 * * MON-FRI': 'weekdays at 09:30',
    '0 6 * * 1': 'Mondays at 06:00',
    '0 6 * * sun': 'Sundays at 06:00',
    '0 3 1 * *': 'first day of the month at 03:00',
  };
  for (const [cron, text] of Object.entries(texts)) assert.equal(cronText(cron), text);
  for (const cron of [
    '*/45 * * * *',
    '0 2 15 * *',
    '0 2 * 6 *',
    '0 2,14 * * *',
    '*/5 2 * * *',
    '0 2 1 * mon',
    '0 0 2 * * *',
    '0 2 * * mon,fri',
    '@yearly',
    '',
  ])
    assert.equal(cronText(cron), cron);
});
