package io.rutile.meta;

import com.google.protobuf.AbstractParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdmetapb.HistoryRecord;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.io.IOException;

/**
 * Parses a snapshot one key version at a time, and {@linkplain KeyHistory#withChunkedBytes splits}
 * large values into chunks as it goes. With the generated parser, large values could take twice
 * their size in heap until the whole snapshot was read.
 */
final class SnapshotParser extends AbstractParser<MetaSnapshot> {
  @Override
  public MetaSnapshot parsePartialFrom(CodedInputStream in, ExtensionRegistryLite registry)
      throws InvalidProtocolBufferException {
    MetaSnapshot.Builder snapshot = MetaSnapshot.newBuilder();
    try {
      ByteString otherFields =
          readEach(
              in,
              MetaSnapshot.HISTORIES_FIELD_NUMBER,
              () -> snapshot.addHistories(readHistory(in)));
      return snapshot.mergeFrom(otherFields).build();
    } catch (IOException e) {
      throw new InvalidProtocolBufferException(e);
    }
  }

  private static HistoryRecord readHistory(CodedInputStream in) throws IOException {
    HistoryRecord.Builder history = HistoryRecord.newBuilder();
    ByteString otherFields =
        readEach(
            in,
            HistoryRecord.VERSIONS_FIELD_NUMBER,
            () -> history.addVersions(KeyHistory.withChunkedBytes(KeyValue.parseFrom(in))));
    history.mergeFrom(otherFields);
    for (int i = 0;
        i < history.getVersionsCount();
        i++) { // Share one copy of the key among all versions.
      KeyValue version = history.getVersions(i);
      if (version.getKey().equals(history.getKey())) {
        if (i == 0) {
          history.setKey(version.getKey());
        } else {
          history.setVersions(i, version.toBuilder().setKey(history.getKey()));
        }
      }
    }
    return history.build();
  }

  private interface ElementReader {
    void read() throws IOException;
  }

  /** Calls the reader for each element of a repeated field, and returns the other fields. */
  private static ByteString readEach(CodedInputStream in, int field, ElementReader reader)
      throws IOException {
    UnknownFieldSet.Builder otherFields = UnknownFieldSet.newBuilder();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == field
          && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        int oldLimit = in.pushLimit(in.readRawVarint32());
        reader.read();
        if (in.getBytesUntilLimit() != 0) {
          throw new InvalidProtocolBufferException("field " + field + " is truncated");
        }
        in.popLimit(oldLimit);
      } else if (!otherFields.mergeFieldFrom(tag, in)) {
        throw new InvalidProtocolBufferException("unexpected end-group tag");
      }
    }
    return otherFields.build().toByteString();
  }
}
