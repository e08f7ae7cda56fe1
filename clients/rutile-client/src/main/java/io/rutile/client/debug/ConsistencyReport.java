package io.rutile.client.debug;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.rutile.proto.debugpb.RegionConsistencyCheckResponse;
import java.util.Optional;

/**
 * Encodes the report of a consistency check, which describes what the store compared. TiKV's
 * response message has no fields, so a Rutile store sends the text as an unknown protobuf field.
 */
public final class ConsistencyReport {
  private static final int FIELD = 2000;

  private ConsistencyReport() {}

  public static RegionConsistencyCheckResponse toResponse(String report) {
    UnknownFieldSet.Field field =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFromUtf8(report))
            .build();
    return RegionConsistencyCheckResponse.newBuilder()
        .setUnknownFields(UnknownFieldSet.newBuilder().addField(FIELD, field).build())
        .build();
  }

  /** Returns the report, or empty if the response comes from TiKV or from Rutile before 0.6.0. */
  public static Optional<String> of(RegionConsistencyCheckResponse response) {
    return response.getUnknownFields().getField(FIELD).getLengthDelimitedList().stream()
        .map(ByteString::toStringUtf8)
        .findFirst();
  }
}
