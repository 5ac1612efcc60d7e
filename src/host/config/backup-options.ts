/** The backup section of the option table in options.ts. */
export const BACKUP_OPTIONS = [
  {
    opens: 'Backups',
    name: 'backup',
    type: 'text',
    default: '',
    description:
      'target of a continuous backup: a directory on another disk, or ' +
      's3://bucket/prefix; the same for all members of a cluster',
  },
  {
    name: 'backup-keep',
    type: 'text',
    default: '14d',
    description: 'how far back a point-in-time restore can go, in h or d',
  },
  {
    name: 'backup-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'passphrase that encrypts the backup; it cannot be restored without it',
  },
  {
    name: 'backup-stop-timeout',
    type: 'integer',
    min: 1,
    max: 86_400,
    default: 20,
    description:
      'seconds that a stopping server waits for the backup of its last writes; after that it ' +
      'exits with code 4',
  },
  {
    name: 'restore-if-empty',
    type: 'switch',
    default: false,
    description: 'restore the newest state from the backup if the data directory has no database',
  },
  {
    name: 'backup-endpoint',
    type: 'text',
    default: '',
    description: 'address of the S3-compatible store of the backup, if it is not Amazon S3',
  },
  {
    name: 'backup-access-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'access key id for this store; defaults to the AWS SDK credential chain',
  },
  {
    name: 'backup-secret-key',
    type: 'text',
    default: '',
    secret: true,
    description: 'secret access key for this store',
  },
] as const;
