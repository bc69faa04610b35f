import { mount } from 'svelte';
import App from './App.svelte';
import './base/tokens.css';
import './base/elements.css';
import { route } from './base/route.svelte.js';
import { place } from './places.js';

if (route.id)
  place(route.section)
    .read?.(route.id)
    .catch(() => {}); // the page reads it again and shows the error

mount(App, { target: document.getElementById('page') });
