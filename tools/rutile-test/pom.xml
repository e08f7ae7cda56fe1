<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.rutile</groupId>
    <artifactId>rutile-parent</artifactId>
    <version>0.7.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>rutile-test</artifactId>
  <name>Rutile: test cluster and JUnit extension</name>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <maven.javadoc.skip>false</maven.javadoc.skip>
    <!-- The jar plugin builds the sources jar. -->
    <maven.source.skip>true</maven.source.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- Also orders the build: its distribution is packed into this module's jar. -->
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-cli</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <targetPath>META-INF/rutile</targetPath>
        <directory>../rutile-cli/src/main/dist/licenses</directory>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>bundle-server</id>
            <goals>
              <goal>exec</goal>
            </goals>
            <phase>${libraries.phase}</phase>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <arguments>
                <argument>${project.basedir}/src/packaging/BundleServer.java</argument>
                <argument>${project.build.directory}/${project.build.finalName}.jar</argument>
                <argument>${project.build.directory}/server</argument>
                <argument>${project.basedir}/../rutile-cli/target/rutile</argument>
                <argument>${project.basedir}/src/packaging/jvm.options</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>sources</id>
            <goals>
              <goal>jar</goal>
            </goals>
            <phase>${libraries.phase}</phase>
            <configuration>
              <classesDirectory>${project.build.sourceDirectory}</classesDirectory>
              <classifier>sources</classifier>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-install-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
