/** Configuration snippets that connect each kind of client to this server. */
import type { AccessKey } from '../server/sign.ts';

export interface Program {
  readonly name: string;
  readonly hint: string;
  readonly text: (url: string, key: AccessKey) => string;
}

export const PROGRAMS: readonly Program[] = [
  {
    name: 'Any AWS SDK',
    hint: 'Programs written for Amazon Timestream work unchanged. Set these variables in their environment.',
    text: (url, { id, secret, region }) =>
      `export AWS_ENDPOINT_URL_TIMESTREAM_WRITE=${url}
export AWS_ENDPOINT_URL_TIMESTREAM_QUERY=${url}
export AWS_REGION=${region} AWS_DEFAULT_REGION=${region}
export AWS_ACCESS_KEY_ID=${id} AWS_SECRET_ACCESS_KEY=${secret}`,
  },
  {
    name: 'Python',
    hint: 'Configure the boto3 clients in code instead of with environment variables.',
    text: (url, { id, secret, region }) =>
      `import boto3

settings = dict(
    endpoint_url="${url}",
    region_name="${region}",
    aws_access_key_id="${id}",
    aws_secret_access_key="${secret}",
)
write = boto3.client("timestream-write", **settings)
query = boto3.client("timestream-query", **settings)`,
  },
  {
    name: 'Telegraf',
    hint: 'Each measurement becomes a table of the database telegraf.',
    text: (url, { id, secret }) =>
      `[[outputs.influxdb]]
  urls = ["${url}"]
  database = "telegraf"
  username = "${id}"
  password = "${secret}"`,
  },
  {
    name: 'Prometheus',
    hint: 'All samples go into the table metrics.prometheus.',
    text: (url, { id, secret }) =>
      `remote_write:
  - url: ${url}/api/v1/write?db=metrics&create=all
    basic_auth:
      username: ${id}
      password: ${secret}`,
  },
  {
    name: 'Grafana',
    hint: "Add the data source 'Amazon Timestream' with these settings.",
    text: (url, { id, secret, region }) =>
      `Authentication:    Access & secret key
Access key id:     ${id}
Secret access key: ${secret}
Endpoint:          ${url}
Default region:    ${region}`,
  },
];
