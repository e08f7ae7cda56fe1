package io.rutile.verify.layering;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.tngtech.archunit.core.domain.JavaClass;
import io.rutile.base.error.Async;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Checks that no completion stage is discarded. A discarded stage loses its callback's exception,
 * so chains must end in {@link Async}.
 */
abstract class DiscardedFuturesRules {
  @Test
  void noCallbackStageIsDiscarded() throws IOException {
    List<String> violations = new ArrayList<>();
    for (JavaClass type : ProductClasses.ALL) {
      if (!type.isEquivalentTo(Async.class)
          && !type.getName().matches("io\\.rutile\\.(bench|verify)\\..*")) {
        violations.addAll(findDiscards(type.getName()));
      }
    }
    assertThat(violations).as("calls that Async should replace").isEmpty();
    assertThat(findDiscards(Async.class.getName())).as("the one permitted discard").hasSize(1);
  }

  @Test
  void asyncLogsUnhandledExceptions() {
    Logger logger = (Logger) LoggerFactory.getLogger(Async.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    logger.setAdditive(false);
    try {
      Async.whenComplete(
          CompletableFuture.failedFuture(new IOException("handled")),
          (_, _) -> {
            throw new IllegalStateException("thrown");
          });
      Async.thenRun(CompletableFuture.failedFuture(new IOException("unhandled")), () -> {});
    } finally {
      logger.detachAppender(log);
      logger.setAdditive(true);
    }
    assertThat(log.list)
        .map(event -> event.getThrowableProxy().getMessage())
        .contains("thrown", "unhandled")
        .doesNotContain("handled");
  }

  private static List<String> findDiscards(String type) throws IOException {
    List<String> found = new ArrayList<>();
    try (InputStream file =
        Async.class.getResourceAsStream("/" + type.replace('.', '/') + ".class")) {
      for (MethodModel method : ClassFile.of().parse(file.readAllBytes()).methods()) {
        Instruction previous = null;
        for (CodeElement element : method.code().map(CodeModel::elementList).orElse(List.of())) {
          if (element instanceof Instruction next) {
            if (next.opcode() == Opcode.POP && addsCallback(previous)) {
              found.add(type + "." + method.methodName());
            }
            previous = next;
          }
        }
      }
    }
    return found;
  }

  private static boolean addsCallback(Instruction instruction) {
    return instruction instanceof InvokeInstruction call
        && call.typeSymbol().returnType().displayName().matches("CompletableFuture|CompletionStage")
        && call.name()
            .stringValue()
            .matches("(whenComplete|then|handle|exceptionally|runAsync|supplyAsync).*");
  }
}
