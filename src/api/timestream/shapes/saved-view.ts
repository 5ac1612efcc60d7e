/** The fields that identify a saved console query or dashboard. */
import { NAME_LENGTH_MAX } from '../../../base/limits/catalog.ts';
import { choice, required, text } from './shape.ts';

export const SAVED_VIEW = {
  Kind: required(choice(['QUERY', 'DASHBOARD'])),
  Name: required(text({ min: 1, max: NAME_LENGTH_MAX })),
};
