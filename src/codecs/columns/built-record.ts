/** A record in the shape that the SDK expects. */
import type { ValueType } from './column-format.ts';

export interface BuiltRecord {
  readonly Dimensions: { readonly Name: string; readonly Value: string }[];
  readonly MeasureName: string;
  readonly MeasureValueType: ValueType | 'MULTI';
  readonly MeasureValue?: string;
  readonly MeasureValues?: {
    readonly Name: string;
    readonly Value: string;
    readonly Type: ValueType;
  }[];
  readonly Time: string;
}
