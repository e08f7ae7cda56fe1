package io.rutile.server.service;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.region.RegionErrors;
import java.util.Set;

/**
 * Builds permission errors for individual BatchCommands items. Ending the stream would leave the
 * client's other writes undetermined, and an item has no status, so the error goes in a response
 * field that clients do not retry.
 */
final class DeniedItems {
  private static final Set<String> ERROR_FIELDS = Set.of("error", "errors", "other_error");

  private DeniedItems() {}

  /** A response of the prototype's type that carries the message. */
  static Message response(Message prototype, String message) {
    Message.Builder response = prototype.newBuilderForType();
    for (FieldDescriptor field : response.getDescriptorForType().getFields()) {
      if (ERROR_FIELDS.contains(field.getName())) {
        Object error =
            field.getType() == FieldDescriptor.Type.STRING
                ? message
                : KeyError.newBuilder().setAbort(message).build();
        return (field.isRepeated()
                ? response.addRepeatedField(field, error)
                : response.setField(field, error))
            .build();
      }
    }
    // Raw scans and batch gets have only region errors. Clients do not retry RaftEntryTooLarge.
    FieldDescriptor regionError = response.getDescriptorForType().findFieldByName("region_error");
    return regionError == null
        ? prototype
        : response.setField(regionError, RegionErrors.requestTooLarge(message).error()).build();
  }
}
