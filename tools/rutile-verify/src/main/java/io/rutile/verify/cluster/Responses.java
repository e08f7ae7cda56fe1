package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

/** Reads the error fields that the responses of the KV service have in common. */
final class Responses {
  private Responses() {}

  static boolean hasRegionError(Message response) {
    return response.hasField(response.getDescriptorForType().findFieldByName("region_error"));
  }

  /**
   * Returns false if the write must be retried. Any error other than a region error is a violation.
   */
  static boolean succeeded(Message response) {
    // In API V2, TiKV refuses a raw write with this text while it cannot reach PD.
    boolean retry = hasRegionError(response) || errorText(response).contains("Fail to get ts");
    require(retry || errorText(response).isEmpty(), "a write failed: " + response);
    return !retry;
  }

  /** Returns the response's string error field, or an empty string if there is none. */
  static String errorText(Message response) {
    FieldDescriptor field = response.getDescriptorForType().findFieldByName("error");
    return field != null && response.getField(field) instanceof String text ? text : "";
  }
}
