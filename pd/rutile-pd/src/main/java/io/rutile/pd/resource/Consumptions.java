package io.rutile.pd.resource;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.rutile.proto.resourcemanager.Consumption;

/** Adds up {@link Consumption} messages, whose fields are all additive counters. Stateless. */
final class Consumptions {
  private Consumptions() {}

  static Consumption sum(Consumption a, Consumption b) {
    Consumption.Builder sum = a.toBuilder();
    for (FieldDescriptor field : Consumption.getDescriptor().getFields()) {
      Object added = b.getField(field);
      Object total =
          added instanceof Double value
              ? (Object) ((Double) a.getField(field) + value)
              : (Object) ((Long) a.getField(field) + (Long) added);
      sum.setField(field, total);
    }
    return sum.build();
  }
}
