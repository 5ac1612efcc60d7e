/** Tests Tessera's use of buckets in a real S3 store. */
import './s3/objects.ts';
import './s3/refusals.ts';
import './s3/accounts.ts';
import './s3/backup.ts';
import { shareS3Server } from './shared-s3-server.ts';

shareS3Server();
