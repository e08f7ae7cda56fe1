package io.rutile.pd.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;

/** Helpers for protobuf messages in the metadata store. */
public final class Stored {
  /** The size limit of a record that is parsed on every request for it. */
  public static final int MAX_RECORD_BYTES = 1 << 20;

  private Stored() {}

  /**
   * @throws CorruptionException naming the key, if the value does not parse
   */
  public static <T> T parse(Parser<T> parser, KeyValue pair) {
    try {
      return parser.parseFrom(pair.getValue());
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "PD:proto:ErrProtoUnmarshal", "value of " + pair.getKey().toStringUtf8(), e);
    }
  }

  /**
   * Builds a repeated field from serialized messages. It has the same encoding as a field of parsed
   * messages, but shares the stored bytes.
   */
  public static UnknownFieldSet repeated(int fieldNumber, List<ByteString> messages) {
    UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
    messages.forEach(field::addLengthDelimited);
    return UnknownFieldSet.newBuilder().addField(fieldNumber, field.build()).build();
  }
}
