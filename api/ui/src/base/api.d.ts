// The types of the HTTP API, for JSDoc comments. They come from the generated types of the JavaScript client.
//
// The methods of client find their endpoint by the type of the path. For example, `runs/${id}/states` selects
// "GET /v1/runs/{id}/states", so the query is checked and the response is a RunStates. A path in a variable needs a
// cast to const, or a type such as PathOf<'runs'>.
// A request whose path selects no endpoint, such as a plain string, is not checked.

import type * as api from '../../../../sdk/javascript/client/src/api.js';

export type * from '../../../../sdk/javascript/client/src/api.js';

// The API describes some fields only as JSON. These types add what the web UI knows about them.
export interface Schedule extends api.Schedule {
  definition: api.ScheduleDefinition;
}

export interface Workflow extends api.Workflow {
  definition?: api.WorkflowDefinition;
}

export interface RunNode extends api.RunNode {
  approval?: api.Approval;
}

export interface AuditRecord extends api.AuditRecord {
  entry: any; // an object, whose fields the API does not describe
}

type Refined<T> = T extends api.Schedule
  ? Schedule
  : T extends api.Workflow
    ? Workflow
    : T extends api.RunNode
      ? RunNode
      : T extends api.AuditRecord
        ? AuditRecord
        : T;

/** PathOf is the path of one object in a collection, such as runs/ID. */
export type PathOf<Collection extends string> = `${Collection}/${string}`;

/** Pattern turns "runs/{id}/states" into `runs/${string}/states`. */
type Pattern<Route> = Route extends `${infer Start}{${string}}${infer Rest}`
  ? `${Start}${string}${Pattern<Rest>}`
  : Route;

/** Slashes keeps only the slashes of a path. Without comparing them, runs/{id} would also match runs/ID/states. */
type Slashes<Path> = Path extends `${string}/${infer Rest}` ? `/${Slashes<Rest>}` : '';

/** Matching selects the keys of Endpoints that match a request. */
type Matching<Request, Key = keyof api.Endpoints> = Key extends keyof api.Endpoints
  ? Request extends Pattern<Key>
    ? Slashes<Request> extends Slashes<Key>
      ? Key
      : never
    : never
  : never;

/** Part is the query, body or response of the endpoint with a key. */
type Part<Key, Name> = [Key] extends [never]
  ? any
  : Key extends keyof api.Endpoints
    ? Name extends keyof api.Endpoints[Key]
      ? api.Endpoints[Key][Name]
      : Record<string, never>
    : never;

type Method = 'GET' | 'POST' | 'PUT';

export type QueryOf<M extends Method, Path extends string> = Part<Matching<`${M} /v1/${Path}`>, 'query'>;
export type BodyOf<M extends Method, Path extends string> = Part<Matching<`${M} /v1/${Path}`>, 'body'>;
export type ResponseOf<M extends Method, Path extends string> = Refined<Part<Matching<`${M} /v1/${Path}`>, 'response'>>;

/** ItemOf is an item of the list at a path. */
export type ItemOf<Path extends string> = string extends Path
  ? any
  : ResponseOf<'GET', Path> extends { items: (infer Item)[] }
    ? Refined<Item>
    : never;
