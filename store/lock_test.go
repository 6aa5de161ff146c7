package store

import (
	"errors"
	"strings"
	"syscall"
	"testing"
)

func TestLockDirRefusesASecondOwner(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first, err := LockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := LockDir(dir); !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), dir) {
		t.Fatalf("got %v, want ErrLocked naming %s", err, dir)
	}
	if err := errors.Join(first.Unlock(), first.Unlock()); err != nil {
		t.Fatalf("unlocking twice: %v", err)
	}
	second, err := LockDir(dir)
	if err != nil {
		t.Fatalf("after unlock: %v", err)
	}
	if err := second.Unlock(); err != nil {
		t.Fatal(err)
	}
}

// A process that this one is starting holds all its open files for a moment.
func TestUnlockFreesTheDirectoryWhileAChildHoldsTheFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, lock := range []func(string) (*DirLock, error){LockDir, LockDirForReading, LockDir} {
		l, err := lock(dir)
		if err != nil {
			t.Fatal(err)
		}
		inherited, err := syscall.Dup(int(l.file.Fd()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = syscall.Close(inherited) })
		if err := l.Unlock(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLockDirNeedsTheDirectory(t *testing.T) {
	t.Parallel()
	if _, err := LockDir(t.TempDir() + "/none"); err == nil || errors.Is(err, ErrLocked) {
		t.Fatalf("got %v, want an error other than ErrLocked", err)
	}
}
