// The fields of connections, as JSON Schemas for a form. Names that start with
// "extra." are members of the field extra.

import { CONNECTION_TYPES } from './connectionTypes.js';

const text = (title, more) => ({ type: 'string', title, ...more });
const number = (title, minimum, maximum, description) => ({ type: 'integer', title, minimum, maximum, description });

const host = text('Host', { pattern: '\\S' });
const port = (usual) => number('Port', 1, 65535, usual && `${usual} if empty`);
const login = text('Login');
const password = text('Password', { format: 'password' });
const pem = (title, description) => text(title, { format: 'textarea', description });
const encryption = (modes, usual) => ({
  'extra.tls': {
    enum: modes,
    title: 'TLS',
    description: `verify: encrypted, with a verified certificate. require: with any certificate. ${usual}`,
  },
  'extra.ca': pem('Certificate of the authority', 'PEM text; only for a private authority'),
  'extra.client_cert': pem('Client certificate', 'PEM text'),
  'extra.client_key': pem('Key of the client certificate', 'PEM text; it is stored encrypted'),
});
const CHECKS = ['verify', 'verify-ca', 'require'];
const negotiated = encryption(
  [...CHECKS, 'prefer', 'allow', 'off'],
  'If empty, public addresses use verify, and private ones prefer.',
);
const tls = encryption([...CHECKS, 'off'], 'If empty, connections to public addresses use TLS.');
const pool = { 'extra.pool_size': number('Pool size', 0, 1000, 'connections that each server keeps; 10 if empty') };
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
        description: 'the start of every URL, such as https://api.example.com/v1',
      }),
      login,
      password,
      token: text('Bearer token', { format: 'password', description: 'instead of login and password' }),
      headers: json('Headers', 'such as {"X-Api-Key": "…"}'),
      'extra.query': json('Parameters of each request', 'such as {"api_key": "…"}'),
      'extra.token_url': text('OAuth 2 token endpoint', {
        format: 'uri',
        description: 'for client credentials: the login is the client id, and the password its secret',
      }),
      'extra.keyfile_dict': text('Service account of Google', {
        format: 'textarea',
        description: 'the content of its JSON key file',
      }),
      'extra.scopes': json('Scopes', 'of the token, such as ["orders.read"]'),
      ...encryption(CHECKS, 'If empty, HTTPS uses verify.'),
    },
  },
  aws: {
    required: [],
    fields: {
      login: text('Access key ID'),
      password: text('Secret access key', { format: 'password' }),
      'extra.region': text('Region', { description: 'such as eu-west-1' }),
      'extra.endpoint_url': text('Endpoint', {
        format: 'uri',
        description: 'only for other systems with the API of S3, such as MinIO',
      }),
      'extra.services': json('Services', 'that tasks may use, such as ["s3", "sqs"]; only S3 if empty'),
      'extra.role_arn': text('Role', { description: 'the ARN of a role to assume' }),
      'extra.external_id': text('External ID', { description: 'if the role needs one' }),
      'extra.node_identity': {
        enum: [true, false],
        title: 'Identity of the servers',
        description: 'instead of an access key, if an administrator allows it for the namespace',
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
      'extra.from_email': text('Sender', { format: 'email', description: 'for webhooks that send mail' }),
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
    pattern: '://',
    description: 'such as postgresql://user:password@db.example.com/shop, also from Airflow or SQLAlchemy',
  }),
};

/** schemaOf returns the form for a type. The type "uri" creates a connection from a URL. */
export function schemaOf(type, editing) {
  const { required, fields } = type === 'uri' ? { required: ['uri'], fields: uri } : (TYPES[type] ?? stored);
  const properties = {
    ...fields,
    modules: text('Modules', { description: 'that may use the connection, separated by commas; all if empty' }),
    description: text('Description'),
  };
  for (const [name, field] of Object.entries(properties)) {
    if (editing && field.format === 'password')
      properties[name] = { ...field, description: 'Leave it empty to keep the stored one.' };
  }
  return { properties, required };
}

/** valuesOf returns the values of the form for an existing connection. Secrets are left out. */
export function valuesOf(c) {
  const flat = { ...c, modules: c.modules?.join(', ') };
  for (const [name, value] of Object.entries(c.extra ?? {})) flat[`extra.${name}`] = value;
  return Object.fromEntries(
    Object.entries(flat).filter(([name, v]) => v !== undefined && !['password', 'token'].includes(name)),
  );
}

/** settingsOf returns the body of a PUT request. Members of extra without a field keep their values. */
export function settingsOf(type, values, old) {
  const fields = schemaOf(type).properties;
  const extra = Object.fromEntries(Object.entries(old?.extra ?? {}).filter(([name]) => !(`extra.${name}` in fields)));
  const body = type === 'uri' ? {} : { type };
  for (const [name, value] of Object.entries(values)) {
    if (name.startsWith('extra.')) extra[name.slice('extra.'.length)] = value;
    else body[name] = value;
  }
  body.modules = (values.modules ?? '')
    .split(',')
    .map((m) => m.trim())
    .filter(Boolean);
  return { ...body, extra };
}

/** address returns where a connection leads to. */
export const address = (c) =>
  c.base_url || c.extra?.endpoint_url || [c.host, c.port].filter(Boolean).join(':') || (c.type === 'aws' ? 'AWS' : '–');
