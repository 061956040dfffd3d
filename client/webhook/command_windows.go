package webhook

import (
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// runIsolated runs a command in its own process group and job object, so that it does not receive the console's Ctrl-C
// and its children can be killed with it.
func runIsolated(cmd *exec.Cmd) error {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return fmt.Errorf("creating a job object: %w", err)
	}
	defer windows.CloseHandle(job)
	// Start it suspended, so that it cannot create a child before it is in the job.
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_SUSPENDED}
	cmd.Cancel = func() error { return errors.Join(cmd.Process.Kill(), windows.TerminateJobObject(job, 1)) }
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := resumeIn(job, uint32(cmd.Process.Pid)); err != nil {
		return errors.Join(fmt.Errorf("starting it in a job object: %w", err), cmd.Process.Kill(), cmd.Wait())
	}
	return cmd.Wait()
}

// resumeIn assigns a suspended process to a job and resumes it.
func resumeIn(job windows.Handle, pid uint32) error {
	process, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE, false, pid)
	if err != nil {
		return err
	}
	if err := errors.Join(windows.AssignProcessToJobObject(job, process), windows.CloseHandle(process)); err != nil {
		return err
	}
	// Go keeps no handle to the first thread, so look it up.
	threads, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPTHREAD, 0)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(threads)
	entry := windows.ThreadEntry32{Size: uint32(unsafe.Sizeof(windows.ThreadEntry32{}))}
	for err = windows.Thread32First(threads, &entry); err == nil; err = windows.Thread32Next(threads, &entry) {
		if entry.OwnerProcessID != pid {
			continue
		}
		thread, err := windows.OpenThread(windows.THREAD_SUSPEND_RESUME, false, entry.ThreadID)
		if err != nil {
			return err
		}
		suspended, err := windows.ResumeThread(thread)
		if err = errors.Join(err, windows.CloseHandle(thread)); err != nil || suspended > 0 {
			return err
		}
	}
	return err
}
