// The fields of connections, as JSON Schemas for a form. Names that start with
// "extra." are members of the field extra.

import { namesOf } from '../base/format.js';
import { CONNECTION_TYPES } from './connectionTypes.js';

const text = (title, more) => ({ type: 'string', title, ...more });
const number = (title, minimum, maximum, description) => ({ type: 'integer', title, minimum, maximum, description });

const host = text('Host');
const port = (usual) => number('Port', 1, 65535, usual && `Default: ${usual}`);
const login = text('Login');
const password = text('Password', { format: 'password' });
const pem = (title, description) => text(title, { format: 'textarea', description });
const encryption = (modes, usual) => ({
  'extra.tls': {
    enum: modes,
    title: 'TLS',
    description: `verify: encrypted, with a verified certificate. require: with any certificate. ${usual}`,
  },
  'extra.ca': pem('CA certificate', 'In PEM format. Only needed for a private CA.'),
  'extra.client_cert': pem('Client certificate', 'In PEM format'),
  'extra.client_key': pem('Client key', 'In PEM format. Stored encrypted.'),
});
const CHECKS = ['verify', 'verify-ca', 'require'];
const negotiated = encryption(
  [...CHECKS, 'prefer', 'allow', 'off'],
  'If empty, public addresses use verify, and private ones prefer.',
);
const tls = encryption([...CHECKS, 'off'], 'If empty, connections to public addresses use TLS.');
const pool = {
  'extra.pool_size': number('Pool size', 0, 1000, 'Connections that each server keeps open. Default: 10'),
};
const json = (title, description) => ({ type: 'object', title, description });

/** standardForm returns the form of a type that has a host, and no settings of its own. */
function standardForm(type) {
  return {
    required: type.port ? ['host'] : ['host', 'port'],
    fields: {
      host,
      port: port(type.port || undefined),
      ...(type.schemaTitle && { schema: text(type.schemaTitle) }),
      ...(type.driverLogsIn && { login, password }),
      ...(type.negotiatesTLS ? negotiated : tls),
      ...(type.pooled && pool),
    },
  };
}

const SPECIAL_FORMS = {
  http: {
    required: ['base_url'],
    fields: {
      base_url: text('URL', {
        format: 'uri',
        description: 'The base URL of all requests, such as https://api.example.com/v1',
      }),
      login,
      password,
      token: text('Bearer token', { format: 'password', description: 'Use this instead of a login and password.' }),
      headers: json('Headers', 'For example, {"X-Api-Key": "…"}'),
      'extra.query': json('Query parameters', 'For example, {"api_key": "…"}'),
      'extra.token_url': text('OAuth 2 token endpoint', {
        format: 'uri',
        description:
          'For the client credentials flow. The login is the client ID, and the password is the client secret.',
      }),
      'extra.keyfile_dict': text('Google service account', {
        format: 'textarea',
        description: 'The contents of its JSON key file',
      }),
      'extra.scopes': json('Scopes', 'OAuth scopes, such as ["orders.read"]'),
      ...encryption(CHECKS, 'If empty, HTTPS uses verify.'),
    },
  },
  aws: {
    required: [],
    fields: {
      login: text('Access key ID'),
      password: text('Secret access key', { format: 'password' }),
      'extra.region': text('Region', { description: 'For example, eu-west-1' }),
      'extra.endpoint_url': text('Endpoint', {
        format: 'uri',
        description: 'Only needed for S3-compatible services, such as MinIO',
      }),
      'extra.services': json('Services', 'Services that tasks may use, such as ["s3", "sqs"]. Default: S3 only'),
      'extra.role_arn': text('Role', { description: 'The ARN of a role to assume' }),
      'extra.external_id': text('External ID', { description: 'Only if the role requires one' }),
      'extra.node_identity': {
        enum: [true, false],
        title: "Use the workers' identity",
        description: 'Replaces the access key. An administrator must allow this for the namespace.',
      },
    },
  },
  smtp: {
    required: ['host'],
    fields: {
      host,
      port: port(587),
      login,
      password,
      'extra.from_email': text('Sender', { format: 'email', description: 'Used by webhooks that send email' }),
      ...encryption(['verify', 'require', 'off'], 'If empty, connections use TLS.'),
    },
  },
  tcp: {
    required: ['host', 'port'],
    fields: { host, port: port(), ...encryption([...CHECKS, 'off'], 'If empty, the task decides.') },
  },
};

// The first type is preselected in the form.
const databasesFirst = [
  ...CONNECTION_TYPES.filter((type) => type.schemaTitle),
  ...CONNECTION_TYPES.filter((type) => !type.schemaTitle),
];

/** TYPES lists the types of connections that tasks can use, with their fields. */
export const TYPES = Object.fromEntries(
  databasesFirst.map((type) => [type.name, { title: type.title, ...(SPECIAL_FORMS[type.name] ?? standardForm(type)) }]),
);

const stored = { title: '', required: [], fields: { host, port: port(), schema: text('Schema'), login, password } };
const uri = {
  uri: text('URL', {
    description: 'For example, postgresql://user:password@db.example.com/shop. Airflow and SQLAlchemy URLs also work.',
  }),
};

/** schemaOf returns the form for a type. The type "uri" creates a connection from a URL. */
export function schemaOf(type, editing) {
  const { required, fields } = type === 'uri' ? { required: ['uri'], fields: uri } : (TYPES[type] ?? stored);
  const properties = {
    ...fields,
    modules: text('Modules', {
      description: 'Modules that may use the connection, separated by commas. Leave empty to allow all.',
    }),
    description: text('Description'),
  };
  for (const [name, field] of Object.entries(properties)) {
    if (editing && field.format === 'password')
      properties[name] = {
        ...field,
        description: 'Leave empty to keep the current one. If you change the address, enter it again.',
      };
  }
  return { properties, required };
}

/** valuesOf returns the form's values for an existing connection. The password and the token are left out. */
export function valuesOf(c) {
  const flat = { ...c, password: undefined, token: undefined, modules: c.modules?.join(', ') };
  for (const [name, value] of Object.entries(c.extra ?? {})) flat[`extra.${name}`] = value;
  const names = Object.keys(schemaOf(c.type).properties).filter((name) => flat[name] !== undefined);
  return Object.fromEntries(names.map((name) => [name, flat[name]]));
}

// Members of a connection that a PUT request doesn't contain. The server keeps omitted credentials.
const NOT_SENT = ['name', 'version', 'updated_at', 'password', 'token'];

/** settingsOf returns the body of a PUT request: the old connection, if any, with the fields that the user has changed. */
export function settingsOf(type, values, old) {
  const before = old ? valuesOf(old) : {};
  const body = Object.fromEntries(Object.entries(old ?? {}).filter(([name]) => !NOT_SENT.includes(name)));
  body.extra = { ...old?.extra };
  if (type !== 'uri') body.type = type;

  for (const name of Object.keys({ ...before, ...values })) {
    const value = values[name];
    if (value === before[name]) continue;
    const emptied = value === undefined || value === '';
    if (name === 'modules') body.modules = namesOf(value);
    else if (name === 'headers')
      body.headers = value ?? {}; // the server would keep omitted headers
    else if (name.startsWith('extra.')) body.extra[name.slice('extra.'.length)] = emptied ? undefined : value;
    else body[name] = emptied ? undefined : value;
  }
  return body;
}

/** address returns where a connection leads to. */
export const address = (c) =>
  c.base_url || c.extra?.endpoint_url || [c.host, c.port].filter(Boolean).join(':') || (c.type === 'aws' ? 'AWS' : '–');
