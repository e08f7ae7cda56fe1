package io.rutile.verify.client;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.rutile.client.KeyReader;
import io.rutile.client.RawKv;
import io.rutile.client.Rutile;
import io.rutile.client.Scan;
import io.rutile.client.Sequence;
import io.rutile.client.Snapshot;
import io.rutile.client.Transaction;
import io.rutile.client.Watch;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the random histories call every method of the client's API, including new ones. */
class ClientHistoryCoverageTest {
  @Test
  void theHistoriesCallEveryMethodOfTheApi() {
    Set<String> called =
        new ClassFileImporter()
                .importClasses(
                    Stream.of(
                            ClientHistory.class,
                            RawWorkload.class,
                            RecordedTxn.class,
                            TransferWorkload.class,
                            TxnWorkload.class,
                            Watchers.class)
                        .flatMap(type -> Arrays.stream(type.getNestMembers()))
                        .toArray(Class<?>[]::new))
                .stream()
                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                .map(call -> call.getTargetOwner().getName() + "." + call.getName())
                .collect(toSet());

    assertThat(
            Stream.of(
                    Rutile.class,
                    RawKv.class,
                    Transaction.class,
                    Snapshot.class,
                    Scan.class,
                    Sequence.class,
                    Watch.class)
                .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .filter(method -> !isCalled(method, called)))
        .as("methods that no history calls")
        .isEmpty();
  }

  /** Overloads only fill in defaults, so one of each name is enough. */
  private static boolean isCalled(Method method, Set<String> called) {
    Class<?> owner = method.getDeclaringClass();
    boolean readThroughInterface = owner == Transaction.class || owner == Snapshot.class;
    return called.contains(owner.getName() + "." + method.getName())
        || (readThroughInterface
            && called.contains(KeyReader.class.getName() + "." + method.getName()));
  }
}
